package processor

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"dedupledger/ledger"
)

// probe says whether a raw partition without a position row was filtered before. A restore
// to before the topic's creation loses the row, and a reset then erases the group's marker.
type probe struct {
	filtered bool
	starts   ledger.Outputs   // where recovery reads the outputs from
	first    *ledger.Position // the earliest raw record from which on the outputs are complete, if any
}

// probeOutputs looks where the outputs go now, and after a reset also in the rest of clean. Otherwise:
//
//	raw gets a partition, whose outputs go by key because clean has fewer
//	clean grows too, the group is reset, and PostgreSQL is restored from before all that
//	the partition looks new, so it starts at the group's offset and without its keys
//
// Without a reset that would read all of clean for each partition that is added.
func (w *recovery) probeOutputs(ctx context.Context) (*probe, error) {
	found, err := w.probe(ctx)
	if err != nil || found.filtered || !w.l.reset {
		return found, err
	}

	all := recoveryPartitions(w.p.topicPartition, w.counts, ledger.Outputs{w.clean: found.starts[w.clean]})
	if len(all) == len(w.partitions) {
		return found, nil
	}
	w.partitions = all
	w.raw = nil
	elsewhere, err := w.probe(ctx)
	if err != nil || elsewhere.filtered {
		return elsewhere, err
	}
	return found, nil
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
			if skipped || mayHaveExpired {
				w.log.Warn("filtering a partition without a position as a new one; if clean has lost its earlier outputs, those records double",
					"topic", w.p.topic, "partition", w.p.partition)
			}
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
