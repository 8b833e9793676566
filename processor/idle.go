package processor

import (
	"context"
	"fmt"
)

// logIdle logs once, after all local sessions have joined, if the group has more
// sessions than raw partitions. A failed check does not stop the filter.
func (s *session) logIdle(ctx context.Context) {
	if s.index != 0 || !s.proc.allJoined() || s.proc.counted.Swap(true) {
		return
	}
	members, partitions, err := s.sums(ctx)
	switch {
	case err != nil:
		s.log.Debug("counting the group's sessions failed", "error", err)
	case members > partitions:
		s.log.Info("more sessions than raw partitions: some stay idle",
			"sessions", members, "raw_partitions", partitions, "idle", members-partitions, "sessions_here", s.cfg.Sessions)
	}
}

// sums counts the group's members and the raw partitions.
func (s *session) sums(ctx context.Context) (members, partitions int, err error) {
	groups, err := s.kafka.adm.DescribeGroups(ctx, s.cfg.Group)
	if err == nil {
		err = groups.Error()
	}
	if err != nil {
		return 0, 0, fmt.Errorf("describing the group: %w", err)
	}
	all, err := s.kafka.adm.ListTopics(ctx)
	if err != nil {
		return 0, 0, fmt.Errorf("listing topics: %w", err)
	}
	for _, t := range all {
		if t.Err == nil && s.cfg.Router.IsRaw(t.Topic) {
			partitions += len(t.Partitions)
		}
	}
	return len(groups[s.cfg.Group].Members), partitions, nil
}

func (p *Processor) allJoined() bool {
	for _, st := range p.states {
		st.mu.Lock()
		joined := st.joined
		st.mu.Unlock()
		if !joined {
			return false
		}
	}
	return true
}
