package admin

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/kafkarange"
	"dedupledger/internal/core/kafkarange/resume"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// checkMirrorLag looks for committed messages that are not in clean. Their mirrored raw copies and
// their resends would be dropped as duplicates. It reports whether this cluster is a mirror at all.
func (s *Stores) checkMirrorLag(ctx context.Context, f *findings, in *inventory, failover bool) (mirrored bool, err error) {
	mirrored = f.inOrder()[0].moved
	if mirrored && !failover {
		if mirrored, err = s.hasMirroredOutputs(ctx, f, in); err != nil {
			return false, err
		}
	}

	anyLags := false
	for _, c := range f.inOrder() {
		if c.state.Committed.Offset == 0 {
			continue
		}
		from, found, err := s.firstUnproven(ctx, c, f, mirrored)
		if err == nil && found && from.Less(c.state.Committed) {
			err = s.doubtFrom(ctx, c, from)
		}
		if err != nil {
			return false, fmt.Errorf("%s: %w", partitionName(c.state), err)
		}
		anyLags = anyLags || c.lagging
	}
	return mirrored || anyLags, nil
}

// doubtFrom notes the committed messages from a position on that have no output.
func (s *Stores) doubtFrom(ctx context.Context, c *outcome, from ledger.Position) error {
	rows, err := s.Ledger.Orphans(ctx, c.state.Partition, ledger.Range{From: from, To: c.state.Committed})
	if missing := c.withoutOutput(rows); len(missing) > 0 {
		c.rows = append(missing, c.rows...)
		c.lagging = true
		c.lagsFrom = from
	}
	return err
}

// firstUnproven returns the position from which on clean may lack committed messages.
func (s *Stores) firstUnproven(ctx context.Context, c *outcome, f *findings, mirrored bool) (from ledger.Position, found bool, err error) {
	copies := f.mirror.rawCopies(c.state.Partition.Partition)
	switch {
	case c.onePartition() && c.hasDelivery():
		return c.cleanEnd, true, nil
	case copies != nil && copies.afterDelivery != nil:
		return *copies.afterDelivery, true, nil
	case mirrored:
		return s.firstKept(ctx, c, f)
	case copies == nil:
		return from, false, nil
	}

	// Raw may be mirrored without its outputs. Only the ledger can tell copies from new records.
	arrivals, err := s.firstInDoubt(ctx, copies)
	if err != nil || len(arrivals) == 0 {
		return from, false, err
	}
	return s.Ledger.FirstDelivery(ctx, c.state.Partition, arrivals)
}

// firstKept returns the first delivery that clean should still hold. To doubt an expired one
// would let its resend pass.
func (s *Stores) firstKept(ctx context.Context, c *outcome, f *findings) (from ledger.Position, found bool, err error) {
	since, err := s.keptSince(ctx, c.clean, f.logs)
	if err != nil {
		return from, false, err
	}
	from, found, err = s.Ledger.FirstDeliverySince(ctx, c.state.Partition, since)
	if err != nil || !found {
		return from, false, err
	}

	// If clean is partitioned by key, the search has ended at the first delivery that it found.
	err = s.readOutputs(ctx, f.logs.window(f.searched, math.MaxInt64), s.withProgress("searching the output topics", func(rec *kgo.Record) {
		if o, err := topics.ReadOutput(rec); err == nil && o.Origin.Partition == c.state.Partition.Partition {
			c.add(&o, rec.Partition)
		}
	}))
	return from, true, err
}

// keptSince returns the time from which on the mirror of clean keeps its records, or zero.
func (s *Stores) keptSince(ctx context.Context, clean string, logs outputLogs) (since time.Time, err error) {
	names := slices.DeleteFunc(logs.topics(), func(name string) bool { return !topics.Succeeds(name, clean) })
	if len(names) == 0 {
		return since, nil
	}
	described, err := s.admin().DescribeTopicConfigs(ctx, names[0])
	if err == nil {
		err = described[0].Err
	}
	if err != nil {
		return since, fmt.Errorf("reading the retention of %s, which needs DescribeConfigs: %w", names[0], err)
	}

	settings := map[string]string{}
	for _, c := range described[0].Configs {
		settings[c.Key] = c.MaybeValue()
	}
	millis, _ := strconv.ParseInt(settings["retention.ms"], 10, 64) // 0 if it is not reported
	if now := time.Now().UnixMilli(); millis > 0 && millis < now && settings["cleanup.policy"] != "compact" {
		since = time.UnixMilli(now - millis)
	}
	return since, nil
}

// hasMirroredOutputs tells a failover from a move that has left its outputs on the old cluster.
// The mirror may lack all of one topic, so the outputs of the other topics count too.
func (s *Stores) hasMirroredOutputs(ctx context.Context, f *findings, in *inventory) (bool, error) {
	outcomes := f.inOrder()
	if slices.ContainsFunc(outcomes, (*outcome).hasDelivery) {
		return true, nil
	}
	if !slices.ContainsFunc(outcomes, func(c *outcome) bool { return len(in.replacedOutputs(c.state)) > 0 }) {
		return false, nil // the topic and its clean topic were only deleted
	}

	firsts, err := s.firstOffsets(ctx, in.replacedOutputs(in.states...))
	if err != nil {
		return false, err
	}
	mirrored := false
	err = s.readOutputs(ctx, firsts, func(rec *kgo.Record) { mirrored = mirrored || in.isOfLostTopic(rec) })
	return mirrored, err
}

// replacedOutputs returns the topics that have taken the place of the positions' outputs.
func (in *inventory) replacedOutputs(states ...ledger.PartitionState) []string {
	names := map[string]bool{}
	for _, state := range states {
		for topic := range state.Outputs {
			if !state.Intake && in.hasReplaced(&state, topic) {
				names[topic] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// firstOffsets returns the first offset of each partition that has one.
func (s *Stores) firstOffsets(ctx context.Context, names []string) (firsts []kafkarange.Range, err error) {
	bounds, err := resume.ListBounds(ctx, s.admin(), names...)
	if err != nil {
		return nil, err
	}
	bounds.End.Each(func(listed kadm.ListedOffset) {
		start, end, failed := bounds.Of(listed.Topic, listed.Partition)
		err = errors.Join(err, failed)
		firsts = append(firsts, kafkarange.Range{Topic: listed.Topic, Partition: listed.Partition, From: start.Offset, To: min(start.Offset+1, end.Offset)})
	})
	return firsts, err
}

// isOfLostTopic reports whether rec is an output of a raw topic that this cluster lacks.
func (in *inventory) isOfLostTopic(rec *kgo.Record) bool {
	o, err := topics.ReadOutput(rec)
	if err != nil {
		return false
	}
	return slices.ContainsFunc(in.states, func(state ledger.PartitionState) bool {
		if state.Partition.Partition != o.Origin.Partition || in.existing[state.Partition.Topic] != "" {
			return false
		}
		_, _, ours := (&outcome{state: state}).originOf(&o)
		return ours
	})
}
