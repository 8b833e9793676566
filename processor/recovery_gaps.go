package processor

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/kafkarange"
	"dedupledger/ledger"
)

// rawRecords checks whether an offset range without outputs contains raw records,
// rather than only transaction markers and aborted records. It reads forward only
// and is opened on first use.
type rawRecords struct {
	log            *kafkarange.Reader
	topicPartition topicPartition
	starts         int64 // log start offset
	ends           int64 // log end offset, which truncation may have lowered
	next           int64 // next offset to be seen
	ahead          []int64
	each           func(*kgo.Record) // if set, is called for every record read
}

func (p *Processor) openRaw(w topicPartition, logStart, logEnd, from int64) (*rawRecords, error) {
	from = max(from, logStart)
	log, err := p.openRanges(w.span(from, math.MaxInt64)) // callers stop at their own end
	if err != nil {
		return nil, fmt.Errorf("opening the reader of raw records: %w", err)
	}
	return &rawRecords{log: log, topicPartition: w, starts: logStart, ends: logEnd, next: from}, nil
}

// in reports whether [from, to) contains records. A range that is no longer in the
// log is assumed to. Ranges must ascend and end at or before the committed offset.
func (r *rawRecords) in(ctx context.Context, from, to int64) (bool, error) {
	if from < r.starts || to > r.ends {
		return true, nil
	}
	for {
		for len(r.ahead) > 0 && r.ahead[0] < from {
			r.ahead = r.ahead[1:]
		}
		if len(r.ahead) > 0 {
			return r.ahead[0] < to, nil
		}
		if r.next >= to {
			return false, nil
		}
		if err := r.fill(ctx); err != nil {
			return false, err
		}
	}
}

func (r *rawRecords) fill(ctx context.Context) error {
	records, err := r.log.Poll(ctx)
	for _, rec := range records {
		r.ahead = append(r.ahead, rec.Offset)
		if r.each != nil {
			r.each(rec)
		}
	}
	r.next = r.log.Next(r.topicPartition.topic, r.topicPartition.partition)
	return err
}

func (r *rawRecords) close() {
	if r != nil {
		r.log.Close()
	}
}

// checkDeleted fails if retention may have deleted keys that the recovery needs. Duplicates and
// dead-letter are shared among raw topics, so a loss there counts only once a raw record turns out
// to have no output.
func (w *recovery) checkDeleted(r *outputReader) error {
	if w.logEnd == 0 && w.decided.Offset == 0 && w.l.to.Offset == 0 {
		return nil // the partition has never had a record
	}
	if w.deleted = r.gone(""); w.taken || w.truncated() { // missing outputs would go unnoticed
		return w.deleted
	}
	if len(w.replaced) > 0 {
		w.deleted = fmt.Errorf("%w: %s was deleted and created again", errOutputsGone, w.replaced[0])
	}
	return r.gone(w.clean)
}

// keepReplaced binds the offsets that an unfinished recovery saves to no topic, so that the next one
// still sees which outputs were replaced.
func (w *recovery) keepReplaced(outs ledger.Outputs) {
	for _, topic := range w.replaced {
		outs.Bind(topic, ledger.TopicID{})
	}
}

// truncated reports whether an unclean election has cut the log below a known position.
func (w *recovery) truncated() bool {
	return slices.ContainsFunc([]ledger.Position{w.l.from, w.l.to, w.decided}, func(at ledger.Position) bool {
		if at.Offset > w.logEnd {
			return true
		}
		// The log may have grown again, but then the record before the position is of a later epoch.
		return at.Offset > w.logStart && w.epochEnds.at(at.Offset-1) > at.Epoch
	})
}

// checkTail fails if a raw record after the last output may have had a deleted one. Without the
// group's offset, nothing else says whether that record is committed.
func (w *recovery) checkTail(ctx context.Context) error {
	if w.deleted == nil || w.last.Offset >= w.logEnd {
		return nil
	}
	there, err := w.hasRecords(ctx, w.last.Offset, w.logEnd)
	if there {
		return w.deleted
	}
	return err
}

// checkGap records the range between two consecutive outputs as a gap if it
// contains raw records. It does nothing after an operator has accepted the loss of
// outputs (ledger.OutputsTaken), because a missing output then proves nothing.
func (w *recovery) checkGap(ctx context.Context, from, to ledger.Position) error {
	if to.Offset <= from.Offset || !from.Less(to) || w.taken {
		return nil
	}
	there, err := w.hasRecords(ctx, from.Offset, to.Offset)
	if err != nil {
		return err
	}
	if there && w.deleted != nil {
		return w.deleted
	}
	if _, countsKnown := w.l.outs[w.p.topic][ledger.OutputCount]; there && !countsKnown {
		return errOutputsElsewhere
	}
	if there {
		w.gaps = append(w.gaps, ledger.Range{From: from, To: to})
		w.m.gap(w.p.topic, to.Offset-from.Offset)
		w.log.Error("raw records have no output; recording a gap", "topic", w.p.topic, "partition", w.p.partition,
			"from_offset", from.Offset, "to_offset", to.Offset)
	}
	return nil
}

// errOutputsElsewhere means that a new row's missing outputs may have been sent by key, while
// the partition counts differed.
var errOutputsElsewhere = errors.New("outputs may be in other partitions")

// readAllPartitions goes on from the last output, in all partitions of the output topics.
func (w *recovery) readAllPartitions(ctx context.Context) (ledger.Outputs, error) {
	starts, err := w.outputStarts(ctx)
	if err != nil {
		return nil, err
	}
	w.counts.addTo(starts)
	w.l.from, w.l.outs, w.raw, w.legacy = w.last, starts, nil, legacyCheck{}
	w.partitions = recoveryPartitions(w.p.topicPartition, w.counts, starts)
	return w.read(ctx)
}

func (w *recovery) hasRecords(ctx context.Context, from, to int64) (there bool, err error) {
	if w.raw == nil {
		if w.raw, err = w.proc.openRaw(w.p.topicPartition, w.logStart, w.logEnd, from); err != nil {
			return false, err
		}
	}
	if there, err = w.raw.in(ctx, from, to); err != nil {
		return false, fmt.Errorf("looking for records without an output: %w", err)
	}
	return there, nil
}
