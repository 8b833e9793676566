package admin

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/fetchbudget"
	"dedupledger/internal/core/kafkarange"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// outputScan summarizes a raw partition's outputs after the ledger's committed offset.
type outputScan struct {
	found   bool
	highest int64  // offset of the last raw record that has an output
	gone    string // describes outputs deleted by retention
}

// errReadTimeout says that outputs could not be read to their end.
var errReadTimeout = errors.New("timed out reading an output topic to its end; check for an open transaction with: dedup topics hanging")

// scanOutputs scans the outputs written after the committed offset, up to the current high
// watermarks.
func (s *Stores) scanOutputs(ctx context.Context, state ledger.PartitionState) (outputScan, error) {
	var t outputScan
	var ranges []kafkarange.Range
	outs, err := s.boundOutputs(ctx, state)
	if err != nil {
		return t, err
	}
	for topic, ends := range outs {
		for _, n := range slices.Sorted(maps.Keys(ends)) {
			if n < 0 || topic == state.Topic {
				continue
			}
			start, end, err := s.logBounds(ctx, topic, n)
			if err != nil {
				return t, err
			}
			unread, gone := kafkarange.OutputsAfter(kafkarange.Range{Topic: topic, Partition: n, From: start.Offset, To: end.Offset}, ends[n])
			if gone != "" {
				return outputScan{gone: gone}, nil
			}
			ranges = append(ranges, unread)
		}
	}
	err = s.readOutputs(ctx, ranges, func(rec *kgo.Record) { t.add(state, rec) })
	return t, err
}

// boundOutputs returns a copy of the stored output offsets that is valid for the topics
// that exist now.
func (s *Stores) boundOutputs(ctx context.Context, state ledger.PartitionState) (ledger.Outputs, error) {
	layout, err := topics.FetchLayout(ctx, s.admin(), slices.Collect(maps.Keys(state.Outputs))...)
	if err != nil {
		return nil, fmt.Errorf("%s: describing its output topics: %w", partitionName(state), err)
	}
	outs := ledger.Outputs{}
	for topic, ends := range state.Outputs {
		outs[topic] = maps.Clone(ends)
		if id, ok := layout.ID(topic); ok && topic != state.Topic {
			outs.Bind(topic, id)
		}
	}
	return outs, nil
}

// readBudget is small, because a decoded output with its headers is several times its size.
const readBudget = 16 << 20

// readOutputs uses read_committed, so it waits for open transactions.
func (s *Stores) readOutputs(ctx context.Context, ranges []kafkarange.Range, each func(*kgo.Record)) error {
	client := slices.Concat(fetchbudget.New(readBudget).Options(), s.Kafka, []kgo.Opt{kgo.FetchIsolationLevel(kgo.ReadCommitted())})
	return kafkarange.Each(ctx, ranges, kafkarange.Options{Client: client, Silent: errReadTimeout}, func(rec *kgo.Record) error {
		each(rec)
		return nil
	})
}

func (t *outputScan) add(state ledger.PartitionState, rec *kgo.Record) {
	o, err := topics.ReadOutput(rec)
	if err != nil || o.Released || o.ReplayID != "" || o.Origin.Partition != state.Partition.Partition ||
		!o.MayBeFrom(state.Topic, state.Partition.Topic) || o.Origin.Offset < state.Committed.Offset {
		return
	}
	t.found, t.highest = true, max(t.highest, o.Origin.Offset)
}
