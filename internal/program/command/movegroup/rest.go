package movegroup

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/state"
	"dedupledger/topics"
)

// shortRest is the number of offsets after the group's that are always read.
const shortRest = 20_000

// checkRest refuses if clean has a record after the group's offset there, whose raw record lies
// before its offset in the raw topic. Moving to clean would repeat that record, and moving back
// would miss it.
//
// A long rest is read only if such a record is possible. The operator topic says where each
// released record is, and whether there was a replay.
func (m *mover) checkRest(ctx context.Context, inClean, inRaw offsets) error {
	possible, err := m.checkReceipts(ctx, inClean, inRaw)
	if errors.Is(err, kerr.TopicAuthorizationFailed) {
		possible, err = true, nil
	}
	if err == nil && !possible {
		possible, err = m.mayHaveGrown(ctx)
	}
	if err != nil {
		return err
	}
	_, err = m.inEachOutput(ctx, func(ctx context.Context, out partition) (place, error) {
		rest := out.span(inClean[out], m.logs[out].To)
		if !possible && rest.To-rest.From > shortRest {
			return place{}, nil
		}
		return place{}, m.outputs(ctx, rest, scanFetch, func(o output) error {
			if o.origin < inRaw[o.raw] {
				return m.refuseOutOfOrder(out, o)
			}
			return nil
		})
	})
	return err
}

// mayHaveGrown reports whether the last partition of clean may be younger than that of a source,
// whose first outputs are then in other partitions.
func (m *mover) mayHaveGrown(ctx context.Context) (bool, error) {
	last := m.outs[len(m.outs)-1]
	if last.n == 0 || m.logs[last].From > 0 || m.spread.Load() {
		return false, nil
	}
	feeding := m.feeding(last)
	first, err := m.after(ctx, last, 0, feeding, anyOutput)
	for _, raw := range feeding {
		before := m.logs[raw]
		if origin, met := first[raw]; met {
			before.To = origin
		}
		if has, failed := m.hasRecords(ctx, before); has || failed != nil {
			return has, failed
		}
	}
	return false, err
}

// checkReceipts checks the releases, and reports whether a replay may matter.
func (m *mover) checkReceipts(ctx context.Context, inClean, inRaw offsets) (replayed bool, err error) {
	journal := partition{m.Router.Operator(), 0}
	l, err := topics.FetchLayout(ctx, m.adm, journal.topic)
	if err != nil || l.Count(journal.topic) == 0 {
		return err == nil && l.Hidden(journal.topic), err
	}
	starts, ends, err := m.rangesSince(ctx, journal.topic, 0)
	if err != nil {
		return false, err
	}
	err = m.each(ctx, journal.span(starts[journal.topic][0].Offset, ends[journal.topic][0].Offset), scanFetch, func(rec *kgo.Record) error {
		var receipt struct {
			Resend *state.Resend `json:"resend"`
			Replay *state.Replay `json:"replay"`
		}
		_ = json.Unmarshal(rec.Value, &receipt) // anything else is not a receipt
		if r := receipt.Replay; r != nil && (r.Selection.ToTopic == "" || r.Selection.ToTopic == m.clean) {
			replayed = replayed || len(r.RawTopics) > 0 // a replay from clean has no raw offsets
			replayed = replayed || slices.ContainsFunc(r.Ranges, func(g state.Range) bool { return g.From < inRaw[partition{g.Topic, g.Partition}] })
		}
		r := receipt.Resend
		if r == nil || r.To.Topic != m.clean || r.ToTopicID != [16]byte(m.idOf(m.clean)) {
			return nil
		}
		out, o := partition{m.clean, r.To.Partition}, output{at: r.To.Offset, raw: partition{r.Raw.Topic, r.Raw.Partition}, origin: r.Raw.Offset, resent: true}
		if o.at >= inClean[out] && o.origin < inRaw[o.raw] {
			return m.refuseOutOfOrder(out, o)
		}
		return nil
	})
	return replayed, err
}

func (m *mover) refuseOutOfOrder(out partition, o output) error {
	if !o.resent {
		return m.refuseInterleaved(out)
	}
	harm := "get it a second time"
	if m.Back {
		harm = "miss it"
	}
	return refuse("an operator has released or replayed %s/%d to %s/%d, and group %s would %s; let the group catch up, and try again",
		o.raw, o.origin, out, o.at, m.Group, harm)
}
