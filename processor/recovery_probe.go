package processor

import (
	"context"
	"fmt"

	"dedupledger/ledger"
)

// probe says whether a raw partition without a position row was filtered before. A restore
// to before the topic's creation loses the row, and a reset then erases the group's marker.
type probe struct {
	filtered bool
	starts   ledger.Outputs // log start offsets of the outputs
}

// probe reads the outputs until one in clean names the partition's topic ID. Duplicates
// and dead letters are enough only if they skip no raw record: they may be left from an
// installation whose ledger and clean topics were deleted to start afresh.
func (w *recovery) probe(ctx context.Context) (*probe, error) {
	if err := w.askEpochs(ctx); err != nil {
		return nil, err
	}
	listed, err := w.s.kafka.adm.ListStartOffsets(ctx, topicsOf(w.partitions)...)
	if err != nil {
		return nil, fmt.Errorf("listing output starts: %w", err)
	}
	found := &probe{starts: cloneOutputs(w.l.outs)}
	for _, out := range w.partitions {
		found.starts[out.topic][out.partition] = listed[out.topic][out.partition].Offset
	}
	r, err := w.openOutputs(ctx, found.starts)
	if err != nil {
		return nil, err
	}
	defer w.close(r)
	next, skipped := w.logStart, false
	for {
		t, ok, err := r.next(ctx)
		switch {
		case err != nil:
			return nil, err
		case !ok:
			if skipped {
				w.s.log.Warn("a partition without a position has duplicates or dead letters but no output in clean; filtering it as a new one",
					"topic", w.p.topic, "partition", w.p.partition)
			}
			return found, nil
		case t.clean:
			found.filtered = true
			return found, nil
		case !skipped && t.origin.Offset > next:
			if skipped, err = w.hasRecords(ctx, next, t.origin.Offset); err != nil {
				return nil, err
			}
		}
		next, found.filtered = max(next, t.origin.Offset+1), !skipped
	}
}
