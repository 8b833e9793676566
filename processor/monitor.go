package processor

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/internal/core/consumergroup"
	"dedupledger/ledger"
)

// groupMonitor looks after the consumer group, mostly in the background: partitions that no filter
// has, members and transactions that dead processes have left, and topics that are no longer filtered.
type groupMonitor struct {
	*env
	cluster *cluster
}

const (
	groupEvery   = 5 * time.Second
	groupTimeout = 30 * time.Second
)

// groupWatch follows the raw partitions that no filter fetches: those of another kind of
// consumer, those of nobody, and this process's blocked and waiting ones.
type groupWatch struct {
	mu      sync.Mutex
	due     time.Time // of the next check
	busy    bool
	taken   []string
	waiting map[topicPartition]backlog
}

// backlog is a partition with records beyond its committed offset.
type backlog struct {
	committed int64
	since     time.Time // when this offset was first seen with records beyond it
	stalled   bool      // a later check saw it again
}

// watchGroup starts a check in the background if one is due. Sessions take turns, so it
// goes on while any has a client.
func (gm *groupMonitor) watchGroup() {
	w := &gm.m.lagCollector.group
	if !w.begin(time.Now()) {
		return
	}
	gm.background.Go(func() {
		defer w.end()
		ctx, cancel := context.WithTimeout(gm.backgroundCtx, groupTimeout)
		defer cancel()
		if err := gm.checkGroup(ctx, w); err != nil {
			gm.log.Debug("checking for raw partitions that no filter consumes failed", "error", err)
		}
	})
}

func (gm *groupMonitor) checkGroup(ctx context.Context, w *groupWatch) error {
	// The rows are read first: a filter that joins later changes their fencing tokens.
	states, unread := gm.cfg.Ledger.Positions.PartitionStates(ctx)
	g, err := consumergroup.Describe(ctx, gm.kafka.adm, gm.cfg.Group)
	if err != nil {
		return err
	}
	filtered, taken := assignments(g, gm.cfg.Router.IsRaw)
	if w.setStrangers(taken) {
		gm.log.Warn("raw partitions are not filtered, because another consumer is in the filter's group; give it a group of its own", "group", gm.cfg.Group, "partitions", taken)
	}
	if unread != nil {
		return unread
	}
	own := gm.proc.Status()
	for _, name := range own.Waiting {
		delete(filtered, name)
	}
	for _, p := range own.Blocked {
		delete(filtered, p.Partition)
	}
	all, err := gm.kafka.adm.ListTopics(ctx)
	if err != nil {
		return fmt.Errorf("listing topics: %w", err)
	}
	w.setBehind(gm.partitionsBehind(ctx, all, filtered, states), time.Now())
	return gm.markRemoved(ctx, g, all, states)
}

func (w *groupWatch) begin(now time.Time) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.due.IsZero() { // the group forms first
		w.due = now.Add(groupEvery)
	}
	if w.busy || now.Before(w.due) {
		return false
	}
	w.busy = true
	return true
}

func (w *groupWatch) end() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.busy, w.due = false, time.Now().Add(groupEvery)
}

// assignments returns the partitions that filters have, as topic/partition, and describes
// the raw partitions of other members.
func assignments(g consumergroup.Group, isRaw func(string) bool) (filtered map[string]bool, taken []string) {
	filtered = map[string]bool{}
	for _, m := range g.Members {
		isFilter := consumergroup.IsFilter(m.ClientID)
		g.Assigned[m.MemberID].Each(func(topic string, partition int32) {
			if name := fmt.Sprintf("%s/%d", topic, partition); isFilter {
				filtered[name] = true
			} else if isRaw(topic) {
				taken = append(taken, fmt.Sprintf("%s is assigned to client %s at %s", name, m.ClientID, strings.TrimPrefix(m.ClientHost, "/")))
			}
		})
	}
	slices.Sort(taken)
	return filtered, taken
}

// setStrangers reports whether they are the first.
func (w *groupWatch) setStrangers(taken []string) (first bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	first = len(w.taken) == 0 && len(taken) > 0
	w.taken = taken
	return first
}

// partitionsBehind returns the committed offsets of the raw partitions that have later
// records. They come from the ledger, because a stranger commits group offsets too. The
// filtered partitions are left to their owners: a busy session saves its offsets late.
func (gm *groupMonitor) partitionsBehind(ctx context.Context, all kadm.TopicDetails, filtered map[string]bool, states []ledger.PartitionState) map[topicPartition]int64 {
	unfiltered := kadm.TopicsSet{}
	all.EachPartition(func(p kadm.PartitionDetail) {
		if gm.cfg.Router.IsRaw(p.Topic) && !filtered[fmt.Sprintf("%s/%d", p.Topic, p.Partition)] {
			unfiltered.Add(p.Topic, p.Partition)
		}
	})
	if len(unfiltered) == 0 {
		return nil
	}
	// The answers are partial while a broker is down.
	starts, _ := gm.kafka.adm.ListStartOffsets(ctx, unfiltered.Topics()...)
	ends, _ := gm.kafka.adm.ListCommittedOffsets(ctx, unfiltered.Topics()...)
	committed := behind(all, starts, ends, states)
	maps.DeleteFunc(committed, func(p topicPartition, _ int64) bool { return !unfiltered.Lookup(p.topic, p.partition) })
	return committed
}

func behind(raw kadm.TopicDetails, starts, ends kadm.ListedOffsets, states []ledger.PartitionState) map[topicPartition]int64 {
	rows := make(map[ledger.Partition]ledger.PartitionState, len(states))
	for i := range states {
		rows[states[i].Partition] = states[i]
	}
	committed := map[topicPartition]int64{}
	ends.Each(func(end kadm.ListedOffset) {
		row := rows[ledger.Partition{Topic: ledger.TopicID(raw[end.Topic].ID), Partition: end.Partition}]
		start, listed := starts.Lookup(end.Topic, end.Partition)
		if listed && start.Err == nil && end.Err == nil && !row.Retired && end.Offset > max(row.Committed.Offset, start.Offset) {
			committed[topicPartition{end.Topic, end.Partition}] = row.Committed.Offset
		}
	})
	return committed
}

func (w *groupWatch) setBehind(committed map[topicPartition]int64, now time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	waiting := make(map[topicPartition]backlog, len(committed))
	for p, offset := range committed {
		b := backlog{committed: offset, since: now}
		if before, ok := w.waiting[p]; ok && before.committed == offset {
			b.since, b.stalled = before.since, true
		}
		waiting[p] = b
	}
	w.waiting = waiting
}

// stalledFor returns how long records have waited in the partitions that do not advance.
func (w *groupWatch) stalledFor(now time.Time) map[topicPartition]time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	ages := map[topicPartition]time.Duration{}
	for p, b := range w.waiting {
		if b.stalled {
			ages[p] = now.Sub(b.since)
		}
	}
	return ages
}

func (w *groupWatch) strangers() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.taken)
}
