package processor

import (
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/internal/core/consumergroup"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// markRemoved tells the ledger which of the group's positions nobody advances any more. Each check
// decides anew, so a mark from outdated metadata does not last.
func (gm *groupMonitor) markRemoved(ctx context.Context, g consumergroup.Group, listed kadm.TopicDetails, states []ledger.PartitionState) error {
	if g.Rebalancing() {
		return nil
	}
	states = slices.DeleteFunc(slices.Clone(states), func(row ledger.PartitionState) bool { return row.Retired || row.Group != gm.cfg.Group })
	consumed := g.FilteredTopics() // another process may have a newer or older configuration
	wanted := func(topic string) bool { return consumed[topic] || gm.cfg.Router.IsRaw(topic) }
	deleted, err := gm.deletedTopics(ctx, listed, states, wanted)
	if err != nil {
		return err
	}
	if err := gm.keepReplaced(ctx, deleted, states); err != nil {
		return err
	}
	var stale []*ledger.PartitionState
	logged := map[ledger.TopicID]bool{}
	for i := range states {
		row, id := &states[i], states[i].Partition.Topic
		removed := deleted[id] || !wanted(row.Topic)
		if removed == row.Unfiltered {
			continue // the mark is right already
		}
		if removed && !deleted[id] && !gm.takeLastCommit(ctx, row) { // the group still has its offset
			continue
		}
		if removed && row.Stale {
			stale = append(stale, row)
			continue
		}
		if err := gm.cfg.Ledger.Positions.MarkRemoved(ctx, row, removed); err != nil {
			return err
		}
		if removed && !logged[id] {
			logged[id] = true
			gm.log.Warn("a topic is no longer filtered; the purge and the API stop waiting for it", "topic", row.Topic, "deleted", deleted[id])
		}
	}
	if len(stale) == 0 || !gm.recoversForGroup(g) {
		return nil
	}
	return gm.recoverRemoved(gm.backgroundCtx, stale, states) //nolint:contextcheck // it can take longer than a check
}

// keepReplaced takes the topics of a lost cluster out of deleted, so that after a restore the API
// waits until they are retired, as the filter does. An existing mark stays.
func (gm *groupMonitor) keepReplaced(ctx context.Context, deleted map[ledger.TopicID]bool, states []ledger.PartitionState) error {
	all := positions{}
	unmarked := map[ledger.TopicID]bool{}
	for i := range states {
		row := &states[i]
		all[row.Partition] = row
		if deleted[row.Partition.Topic] && !row.Unfiltered {
			unmarked[row.Partition.Topic] = true
		}
	}
	if len(unmarked) == 0 {
		return nil
	}

	replaced, err := findReplaced(ctx, gm.kafka.adm, gm.cfg, all)
	for _, r := range replaced {
		if r.withCluster && unmarked[r.id] {
			delete(deleted, r.id)
		}
	}
	return err
}

// deletedTopics returns the IDs of the wanted topics that no longer exist. The listing also omits a
// topic that only lacks an ACL, so those that it omits are asked for by name.
func (gm *groupMonitor) deletedTopics(ctx context.Context, listed kadm.TopicDetails, states []ledger.PartitionState, wanted func(string) bool) (map[ledger.TopicID]bool, error) {
	unlisted := map[ledger.TopicID]string{}
	for i := range states {
		if row := &states[i]; wanted(row.Topic) && ledger.TopicID(listed[row.Topic].ID) != row.Partition.Topic {
			unlisted[row.Partition.Topic] = row.Topic
		}
	}
	layout, err := topics.FetchLayout(ctx, gm.kafka.adm, slices.Compact(slices.Sorted(maps.Values(unlisted)))...)
	if err != nil {
		return nil, err
	}
	deleted := map[ledger.TopicID]bool{}
	for id, name := range unlisted {
		current, _ := layout.ID(name)
		deleted[id] = current != id && !layout.Hidden(name)
	}
	return deleted, nil
}

// takeLastCommit raises row.Committed to the group's offset, which a killed filter has not saved, and
// notes what that offset says about lost commits. It returns false while a transaction is open on it.
func (gm *groupMonitor) takeLastCommit(ctx context.Context, row *ledger.PartitionState) bool {
	p := &part{topicPartition: topicPartition{row.Topic, row.Partition.Partition}, id: row.Partition}
	offsets, err := gm.cluster.groupOffsets(ctx, []*part{p})
	if err != nil { // the topic or its ACL may be gone; doctor reports a position that stays open
		gm.log.Debug("reading the offset of a removed partition failed", "topic", p.topic, "partition", p.partition, "error", err)
		return true
	}
	g, stable := offsets[p]
	switch st := decideStart(g, &row.PositionRow); st.kind {
	case startAt:
		row.Committed = st.at
		row.Stale = false
	case startRecover:
		row.Stale = true
	default: // the group's offset proves nothing
	}
	return stable
}
