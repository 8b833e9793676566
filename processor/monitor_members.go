package processor

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/core/consumergroup"
)

// removeSurplus removes the static members that the slot's previous process left behind
// because it had more sessions. Their partitions would wait for the session timeout.
func (gm *groupMonitor) removeSurplus(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, leaveTimeout)
	defer cancel()
	g, err := consumergroup.Describe(ctx, gm.kafka.adm, gm.cfg.Group)
	for _, m := range surplus(g.Members, gm.proc.transactionalID(0), gm.cfg.Sessions) {
		if failed := gm.kafka.removeMember(ctx, gm.cfg.Group, m); failed != nil {
			err = errors.Join(err, failed)
		} else {
			gm.log.Info("removed a session of the slot's previous process from the group", "instance", *m.InstanceID)
		}
	}
	if err != nil {
		gm.log.Debug("removing the previous process's sessions failed", "error", err)
	}
}

// surplus returns the members with the slot of the instance ID first, and a session number
// that this process does not use.
func surplus(members []kadm.DescribedGroupMember, first string, sessions int) (all []kmsg.LeaveGroupRequestMember) {
	slot := strings.TrimSuffix(first, "0")
	for i := range members {
		m := &members[i]
		if m.InstanceID == nil {
			continue
		}
		number, ours := strings.CutPrefix(*m.InstanceID, slot)
		if n, err := strconv.Atoi(number); ours && err == nil && n >= sessions {
			all = append(all, kmsg.LeaveGroupRequestMember{MemberID: m.MemberID, InstanceID: m.InstanceID, Reason: new("fewer sessions")})
		}
	}
	return all
}

// logIdle logs once, after all local sessions have joined, if the group has more
// sessions than raw partitions. A failed check does not stop the filter.
func (gm *groupMonitor) logIdle(ctx context.Context) {
	if gm.index != 0 || !gm.proc.allJoined() || gm.proc.counted.Swap(true) {
		return
	}
	members, partitions, err := gm.sums(ctx)
	switch {
	case err != nil:
		gm.log.Debug("counting the group's sessions failed", "error", err)
	case members > partitions:
		gm.log.Info("more sessions than raw partitions: some stay idle",
			"sessions", members, "raw_partitions", partitions, "idle", members-partitions, "sessions_here", gm.cfg.Sessions)
	}
}

// sums counts the group's members and the raw partitions.
func (gm *groupMonitor) sums(ctx context.Context) (members, partitions int, err error) {
	g, err := consumergroup.Describe(ctx, gm.kafka.adm, gm.cfg.Group)
	if err != nil {
		return 0, 0, err
	}
	all, err := gm.kafka.adm.ListTopics(ctx)
	if err != nil {
		return 0, 0, fmt.Errorf("listing topics: %w", err)
	}
	for _, t := range all {
		if t.Err == nil && gm.cfg.Router.IsRaw(t.Topic) {
			partitions += len(t.Partitions)
		}
	}
	return len(g.Members), partitions, nil
}
