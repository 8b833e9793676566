package processor

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/internal/core/kafkarange"
	"dedupledger/ledger"
)

// probe says whether a raw partition without a position row was filtered before. A restore
// to before the topic's creation loses the row, and a reset then erases the group's marker.
type probe struct {
	filtered bool
	doubtful bool             // it looks new, but clean may have lost its outputs
	starts   ledger.Outputs   // where recovery reads the outputs from
	first    *ledger.Position // the earliest raw record from which on the outputs are complete, if any
}

// probeOutputs looks where the outputs go now, and then in the rest of the output topics. Otherwise:
//
//	raw gets a partition, whose outputs go by key because clean has fewer
//	clean grows too, the group is reset or deleted, and PostgreSQL is restored from before all that
//	the partition looks new, so it skips or repeats records, and lacks its keys
func (w *recovery) probeOutputs(ctx context.Context) (*probe, error) {
	found, err := w.probe(ctx)
	if err != nil {
		return nil, err
	}

	// Recovery notices a record without an output only if raw still has it, or it follows the first output.
	hasFirst := w.logStart == 0 || found.first != nil && found.first.Offset == 0
	if found.filtered && hasFirst {
		return found, nil
	}
	return w.probeElsewhere(ctx, found)
}

// probeElsewhere returns first, unless the probe must be repeated in all partitions of the output topics.
func (w *recovery) probeElsewhere(ctx context.Context, first *probe) (*probe, error) {
	elsewhere, err := w.hasOutputElsewhere(ctx)
	if err != nil || !elsewhere {
		return first, err
	}

	w.partitions = recoveryPartitions(w.p.topicPartition, w.counts, first.starts)
	w.raw = nil
	return w.probe(ctx)
}

// hasOutputElsewhere reports whether a partition that the probe has not read has an output of the raw partition.
func (w *recovery) hasOutputElsewhere(ctx context.Context) (bool, error) {
	ranges, err := w.rangesElsewhere(ctx)
	if err != nil || len(ranges) == 0 {
		return false, err
	}
	r, err := w.proc.openRanges(ranges...)
	if err != nil {
		return false, fmt.Errorf("opening the reader of outputs: %w", err)
	}
	defer r.Close()

	keep := w.keepWithProgress(ctx)
	for !r.Done() {
		records, err := r.Poll(ctx)
		if err != nil {
			return false, err
		}
		for _, rec := range records {
			if _, ours := keep(rec); ours {
				return true, nil
			}
		}
	}
	return false, nil
}

// rangesElsewhere bounds that search, which every new partition makes. An output has its record's timestamp,
// so a partition that was just added needs only the end of each topic. What the other partitions of a new topic
// have written since this one was assigned is left out too.
func (w *recovery) rangesElsewhere(ctx context.Context) (ranges []kafkarange.Range, err error) {
	var since int64
	if w.logStart == 0 {
		firsts, err := w.kafka.adm.ListOffsetsAfterMilli(ctx, 0, w.p.topic)
		if err := errors.Join(err, firsts.Error()); err != nil {
			return nil, fmt.Errorf("listing the time of the first record: %w", err)
		}
		since = max(firsts[w.p.topic][w.p.partition].Timestamp, 0)
	}
	starts, err := w.kafka.adm.ListOffsetsAfterMilli(ctx, since, topicsOf(w.partitions)...)
	if err := errors.Join(err, starts.Error()); err != nil {
		return nil, fmt.Errorf("listing output offsets by time: %w", err)
	}

	w.endsAtAssignment.Each(func(end kadm.ListedOffset) {
		out := topicPartition{end.Topic, end.Partition}
		from := starts[end.Topic][end.Partition].Offset
		if from < end.Offset && !slices.Contains(w.partitions, out) {
			ranges = append(ranges, out.span(from, end.Offset))
		}
	})
	return ranges, nil
}

// noteOutputEnds runs before a probe waits for its turn.
func (w *recovery) noteOutputEnds(ctx context.Context) error {
	ends, err := w.kafka.adm.ListEndOffsets(ctx, topicsOf(w.partitions)...)
	if err := errors.Join(err, ends.Error()); err != nil {
		return fmt.Errorf("listing output ends: %w", err)
	}
	w.endsAtAssignment = ends
	return nil
}

// probe reads the outputs until one in clean names the partition's topic ID. Duplicates
// and dead letters are enough only if they skip no raw record: they may be left from an
// installation whose ledger and clean topics were deleted to start afresh.
func (w *recovery) probe(ctx context.Context) (*probe, error) {
	if err := w.askEpochs(ctx); err != nil {
		return nil, err
	}
	starts, err := w.outputStarts(ctx)
	if err != nil {
		return nil, err
	}
	found := &probe{starts: starts}
	for topic, id := range w.ids {
		starts.Bind(topic, id)
	}
	cleanIsWhole := !slices.ContainsFunc(w.partitions, func(out topicPartition) bool {
		return out.topic == w.clean && starts[out.topic][out.partition] > 0
	})
	r, err := w.openOutputs(ctx, found.starts)
	if err != nil {
		return nil, err
	}
	defer w.close(r)
	if err := r.gone(""); err != nil { // retention has just moved a log start
		return nil, err
	}

	next := w.logStart // the first raw offset after those with an output
	skipped := false   // a raw record before next has no output
	var held int64     // the raw records before it are known to be duplicates or dead letters
	// If clean may have lost earlier records, recovery must ask for them. The partition then
	// blocks until an operator accepts that their resends are NEW.
	needsAllOfClean := func(before int64) {
		for n := range starts[w.clean] {
			if n >= 0 && held < before && !cleanIsWhole {
				starts[w.clean][n] = 0
			}
		}
	}
	for {
		t, ok, err := r.next(ctx)
		completeFromHere := t.clean || cleanIsWhole
		if ok && found.first == nil && completeFromHere {
			found.first = &t.origin
		}
		switch {
		case err != nil:
			return nil, err
		case !ok:
			mayHaveExpired := !found.filtered && !cleanIsWhole
			found.doubtful = skipped || mayHaveExpired
			needsAllOfClean(w.logStart)
			return found, nil
		case t.clean:
			found.filtered = true
			needsAllOfClean(t.origin.Offset)
			return found, nil
		case !skipped && t.origin.Offset > next:
			if skipped, err = w.hasRecords(ctx, next, t.origin.Offset); err != nil {
				return nil, err
			}
		}
		if t.origin.Offset == held {
			held++
		}
		next, found.filtered = max(next, t.origin.Offset+1), !skipped
	}
}

// outputStarts returns the log start offsets of all partitions of the output topics. Without
// a row, nothing says that the outputs always went to the raw partition's number: they go by
// key while the partition counts differ.
func (w *recovery) outputStarts(ctx context.Context) (ledger.Outputs, error) {
	listed, err := w.kafka.adm.ListStartOffsets(ctx, topicsOf(w.partitions)...)
	if err := errors.Join(err, listed.Error()); err != nil {
		return nil, fmt.Errorf("listing output starts: %w", err)
	}
	starts := ledger.Outputs{}
	for topic, partitions := range listed {
		starts[topic] = map[int32]int64{}
		for n, start := range partitions {
			starts[topic][n] = start.Offset
		}
	}
	return starts, nil
}
