package processor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"dedupledger/internal/core/consumergroup"
	"dedupledger/internal/core/kafkarange"
	"dedupledger/internal/core/kafkarange/resume"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// No session is assigned a partition of a deleted or unconfigured topic. If its position is stale,
// the monitor recovers it before it lets anybody stop waiting. Otherwise:
//
//	K reaches clean from topic A, and A is deleted
//	PostgreSQL is restored from before K
//	a resend of K on topic B is NEW

// recoverRemoved recovers stale positions that nobody filters, and marks them as removed. A position
// whose deliveries are gone stays stale until an operator retires its topic.
func (gm *groupMonitor) recoverRemoved(ctx context.Context, rows []*ledger.PartitionState, states []ledger.PartitionState) error {
	if p := gm.cfg.Ledger.Preparer; p != nil { // or the recovery would bring back erased rows
		if err := p.Prepare(ctx); err != nil {
			return err
		}
	}

	rawCounts := map[ledger.TopicID]int32{}
	for i := range states {
		id := states[i].Partition
		rawCounts[id.Topic] = max(rawCounts[id.Topic], id.Partition+1)
	}
	for _, row := range rows {
		err := gm.recoverOne(ctx, row, rawCounts[row.Partition.Topic])
		if errors.Is(err, errOutputsGone) {
			err = gm.awaitRetirement(ctx, row, err)
		}
		if err != nil && ctx.Err() == nil {
			gm.log.Warn("recovering a topic that is no longer filtered failed; trying again",
				"topic", row.Topic, "partition", row.Partition.Partition, "error", err)
		}
	}
	return nil
}

// recoversForGroup chooses one process, because two would keep fencing each other.
func (gm *groupMonitor) recoversForGroup(g consumergroup.Group) bool {
	var filters []string
	for i := range g.Members {
		if id := g.Members[i].ClientID; consumergroup.IsFilter(id) {
			filters = append(filters, id)
		}
	}
	own := fmt.Sprintf("%s%s-%d-", resume.ClientIDPrefix, gm.cfg.Group, gm.proc.slot.Load())
	return len(filters) == 0 || strings.HasPrefix(slices.Min(filters), own)
}

func (gm *groupMonitor) recoverOne(ctx context.Context, row *ledger.PartitionState, rawCount int32) error {
	former, err := gm.locateOutputs(ctx, row, rawCount)
	if err != nil {
		return err
	}

	marked := *row
	if len(former.From) > 0 {
		marked.Token = ledger.NewFencingToken()
		records, err := gm.proc.recoverFormer(ctx, gm.kafka.adm, former, marked.Token)
		gm.m.recovered(row.Topic, int(records))
		if err != nil {
			return err
		}
		gm.log.Info("recovered ledger rows of a topic that is no longer filtered",
			"topic", row.Topic, "partition", row.Partition.Partition, "records", records)
	}
	return gm.cfg.Ledger.Positions.MarkRemoved(ctx, &marked, true)
}

// locateOutputs returns where the outputs after the position lie. It returns errOutputsGone if clean may
// have lost some. Expired duplicates and dead letters hold no key.
func (gm *groupMonitor) locateOutputs(ctx context.Context, row *ledger.PartitionState, rawCount int32) (*resume.FormerPartition, error) {
	clean, names, layout, err := gm.outputsOf(ctx, row)
	if err != nil {
		return nil, err
	}
	if id, exists := layout.ID(clean); clean != "" && (!exists || row.Outputs.Replaced(clean, id)) {
		return nil, fmt.Errorf("%w: %s was deleted, or may not be read", errOutputsGone, clean)
	}

	stored := cloneOutputs(row.Outputs)
	counts := partitionCounts{row.Topic: max(rawCount, int32(stored[row.Topic][ledger.OutputCount]))} //nolint:gosec // a partition count
	for _, name := range names {
		if id, exists := layout.ID(name); exists {
			stored.Bind(name, id)
			counts[name] = layout.Count(name)
		}
	}

	former := &resume.FormerPartition{
		Key:   ledger.PositionKey{Partition: row.Partition, Topic: row.Topic, Group: row.Group},
		Epoch: row.Decided.Epoch, Clean: clean, From: ledger.Outputs{},
	}
	for _, out := range recoveryPartitions(topicPartition{row.Topic, row.Partition.Partition}, counts, stored) {
		if former.From[out.topic] == nil {
			former.From[out.topic] = map[int32]int64{}
		}
		former.From[out.topic][out.partition] = stored[out.topic][out.partition]
	}
	return former, gm.requireDeliveries(ctx, former)
}

// outputsOf returns the topics that a position has written to, or may have since it was saved.
func (gm *groupMonitor) outputsOf(ctx context.Context, row *ledger.PartitionState) (clean string, names []string, layout *topics.Layout, err error) {
	names = slices.DeleteFunc(slices.Sorted(maps.Keys(row.Outputs)), func(name string) bool { return name == row.Topic })
	for _, name := range names {
		if kind := gm.cfg.Router.Kind(name); kind != topics.KindDuplicates && kind != topics.KindDeadLetter {
			clean = name
		}
	}

	if route, unrouted := gm.cfg.Router.Route(row.Topic); unrouted == nil {
		current, err := topics.FetchOutputs(ctx, gm.kafka.adm, []*topics.Route{route})
		if err != nil {
			return "", nil, nil, err
		}
		names = append(names, current.Outputs(route)...)
		if clean == "" || row.Outputs[route.Clean] != nil {
			clean = route.Clean
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)
	layout, err = topics.FetchLayout(ctx, gm.kafka.adm, names...)
	return clean, names, layout, err
}

// requireDeliveries fails if retention has passed an offset in clean that the recovery needs.
func (gm *groupMonitor) requireDeliveries(ctx context.Context, former *resume.FormerPartition) error {
	needed := former.From[former.Clean]
	if len(needed) == 0 {
		return nil
	}
	logs, err := resume.ListBounds(ctx, gm.kafka.adm, former.Clean)
	if err != nil {
		return err
	}

	for _, n := range slices.Sorted(maps.Keys(needed)) {
		start, end, err := logs.Of(former.Clean, n)
		if err != nil {
			return err
		}
		log := topicPartition{former.Clean, n}.span(start.Offset, end.Offset)
		if _, gone := kafkarange.OutputsAfter(log, needed[n]); gone != "" {
			return fmt.Errorf("%w: %s", errOutputsGone, gone)
		}
	}
	return nil
}

// awaitRetirement stores why a position stays stale. It keeps the fencing token, which may be that of a
// running `dedup topics retire`.
func (gm *groupMonitor) awaitRetirement(ctx context.Context, row *ledger.PartitionState, cause error) error {
	why := fmt.Sprintf("the topic is no longer filtered, and PostgreSQL may lack its keys (%v): restore a newer backup, "+
		"or run dedup topics retire %s@%s --recover --accept-gap, after which resends of the missing deliveries are NEW", cause, row.Topic, row.Partition.Topic)
	if row.BlockedWhy == why {
		return nil
	}
	gm.log.Error("records that could be resends wait for an operator", "topic", row.Topic, "partition", row.Partition.Partition, "why", why)
	return gm.cfg.Ledger.Positions.BlockRemoved(ctx, row, blockedPredecessor, why)
}
