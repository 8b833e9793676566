package admin

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
	"dedupledger/topics/fetchbudget"
)

// outputScan summarizes a raw partition's outputs after the ledger's committed offset.
type outputScan struct {
	found   bool
	highest int64  // offset of the last raw record that has an output
	gone    string // describes outputs deleted by retention
}

// readTimeout exceeds the default transaction timeout.
const readTimeout = 2 * time.Minute

// errReadTimeout says that outputs could not be read to their end.
var errReadTimeout = errors.New("timed out reading an output topic to its end; check for an open transaction with: dedup topics hanging")

// outputPartition identifies an output partition.
type outputPartition struct {
	topic     string
	partition int32
}

// scanOutputs scans the outputs written after the committed offset, up to the current high
// watermarks. It uses read_committed, so it waits for open transactions.
func (s *Stores) scanOutputs(ctx context.Context, state ledger.PartitionState) (outputScan, error) {
	var t outputScan
	targets := map[outputPartition]int64{}
	from := map[string]map[int32]kgo.Offset{}
	for topic, ends := range state.Outputs {
		for _, n := range slices.Sorted(maps.Keys(ends)) {
			if n < 0 || topic == state.Topic {
				continue
			}
			start, end, err := s.logBounds(ctx, topic, n)
			if err != nil {
				return t, err
			}
			at := ends[n]
			if at > end.Offset {
				at = start.Offset // the topic was recreated
			}
			if at < start.Offset {
				t.gone = fmt.Sprintf("%s/%d starts at %d, needed from %d", topic, n, start.Offset, at)
				return t, nil
			}
			if at < end.Offset {
				targets[outputPartition{topic, n}] = end.Offset
				if from[topic] == nil {
					from[topic] = map[int32]kgo.Offset{}
				}
				from[topic][n] = kgo.NewOffset().At(at)
			}
		}
	}
	if len(targets) == 0 {
		return t, nil
	}
	err := s.readTo(ctx, from, targets, func(rec *kgo.Record) { t.add(state, rec) })
	return t, err
}

func (s *Stores) readTo(ctx context.Context, from map[string]map[int32]kgo.Offset, targets map[outputPartition]int64, each func(*kgo.Record)) error {
	cl, err := fetchbudget.New(fetchbudget.Default).NewClient(append(slices.Clone(s.Kafka),
		kgo.ConsumePartitions(from), kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords())...)
	if err != nil {
		return fmt.Errorf("opening the reader of outputs: %w", err)
	}
	defer cl.Close()
	for len(targets) > 0 {
		waiting, cancel := context.WithTimeoutCause(ctx, readTimeout, errReadTimeout)
		fs := cl.PollRecords(waiting, 2000)
		quiet := waiting.Err() != nil
		cancel()
		if quiet && fs.NumRecords() == 0 {
			return errors.Join(ctx.Err(), errReadTimeout)
		}
		for _, e := range fs.Errors() {
			if !errors.Is(e.Err, context.DeadlineExceeded) {
				return fmt.Errorf("reading output %s/%d: %w", e.Topic, e.Partition, e.Err)
			}
		}
		fs.EachRecord(func(rec *kgo.Record) {
			w := outputPartition{rec.Topic, rec.Partition}
			end, wanted := targets[w]
			if !wanted {
				return
			}
			if rec.Offset < end && !rec.Attrs.IsControl() {
				each(rec)
			}
			if rec.Offset >= end-1 {
				delete(targets, w)
				cl.PauseFetchPartitions(map[string][]int32{w.topic: {w.partition}})
			}
		})
	}
	return nil
}

func (t *outputScan) add(state ledger.PartitionState, rec *kgo.Record) {
	o, err := topics.ReadOutput(rec)
	if err != nil || o.Released || o.ReplayID != "" || o.Origin.Partition != state.Partition.Partition ||
		!o.MayBeFrom(state.Topic, state.Partition.Topic) || o.Origin.Offset < state.W.Offset {
		return
	}
	t.found, t.highest = true, max(t.highest, o.Origin.Offset)
}
