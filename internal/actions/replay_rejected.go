package actions

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/actions/state"
	"dedupledger/internal/audit/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// rejections are the rejected deliveries of one raw record, oldest first.
type rejections []*state.RejectedRecord

// include reports whether a release of the record was rejected, or for nil the filter's own delivery.
func (all rejections) include(release *state.Resend) bool {
	return slices.ContainsFunc(all, func(r *state.RejectedRecord) bool {
		if release == nil || r.Release == nil {
			return release == r.Release
		}
		return release.ID == r.Release.ID
	})
}

// repeat is a rejected delivery that a replay sends with a new dedup-id. It gets the receipt of a
// release, so that the ledger knows that the consumer has it.
type repeat struct {
	resend *state.Resend
	out    *kgo.Record
}

// sent completes the receipt, once the record has its offset.
func (r repeat) sent() *state.Resend {
	r.resend.To = state.Address(addressOf(r.out))
	r.resend.Held = r.resend.To
	r.resend.SentAt = time.Now().UTC()
	return r.resend
}

// loadRejections looks up those of one poll's records.
func (j *judge) loadRejections(ctx context.Context, recs []*kgo.Record) error {
	j.rejected = map[topics.RecordAddress]rejections{}
	if len(recs) == 0 {
		return nil
	}

	byOffset := func(a, b *kgo.Record) int { return cmp.Compare(a.Offset, b.Offset) }
	all, err := j.cfg.Store.RejectedRecords(ctx, j.replay.TopicID, slices.MinFunc(recs, byOffset).Offset, slices.MaxFunc(recs, byOffset).Offset)
	for i := range all {
		at := topics.RecordAddress{Topic: recs[0].Topic, Partition: all[i].Rejected.Partition, Offset: all[i].Rejected.Offset}
		j.rejected[at] = append(j.rejected[at], &all[i])
	}
	return err
}

// addRejected handles a record of which the consumer has rejected every delivery.
func (j *judge) addRejected(ctx context.Context, rec *kgo.Record, reg *ledger.Registration, v *state.Verdict, last *state.RejectedRecord) error {
	selection := &j.replay.Selection
	if !selection.NewID {
		j.leaveOut(rec, "a consumer would skip its dedup-id")
		return nil
	}

	out := topics.Replayed(rec, decision(reg, v), j.replay.ID, true)
	if last.Release != nil {
		d, err := j.releaseDecision(ctx, reg, last.Release)
		if d == nil {
			j.unjudged("%s was released, but the ledger no longer has its window", rec)
			return err
		}
		out = topics.ReplayedRelease(rec, d, last.Release.ID, j.replay.ID, true)
	}

	r, held, err := j.repeatOf(ctx, rec, out, last)
	switch {
	case err != nil:
		return err
	case held.How == howBehind:
		return errBehind()
	case held.How != "":
		j.leaveOut(rec, "it was repeated or replaced since, or its window has ended")
		return nil
	case held.Caution != "" && !selection.Again:
		j.leaveOut(rec, cautions[held.Caution])
		return nil
	}

	j.count(v, last.Release == nil)
	if last.Release != nil {
		j.replay.Counts.Released++
	}
	if j.to.target == nil {
		return nil
	}
	j.send(reg.Account, rec, out)
	if j.cfg.Router.Kind(out.Topic) == topics.KindClean {
		r.ToTopicID = j.to.id
		j.repeats = append(j.repeats, repeat{r, out})
	}
	return nil
}

// repeatOf describes the output of a rejected record as a release, and asks the ledger about it.
func (j *judge) repeatOf(ctx context.Context, raw, out *kgo.Record, rejected *state.RejectedRecord) (*state.Resend, state.Held, error) {
	h, err := heldOf(&records.Record{Record: out, Kind: topics.KindClean})
	if err != nil {
		return nil, state.Held{}, err
	}

	r := &state.Resend{
		ID: h.out.ID, Kind: state.KindRelease, Actor: j.replay.Actor, Reason: j.replay.Reason,
		Place: addressOf(raw).String(), Replay: j.replay.ID, Again: j.replay.Selection.Again,
	}
	rejected.Repeat(r)
	if err := identifyRejected(h, r); err != nil {
		return nil, state.Held{}, err
	}
	r.Raw = state.Address(addressOf(raw))
	if err := j.addDocument(ctx, raw, r); err != nil {
		return nil, state.Held{}, err
	}

	found, err := j.cfg.Store.Held(ctx, r, state.StepLook)
	return r, found, err
}

func (j *judge) leaveOut(rec *kgo.Record, why string) {
	j.replay.Counts.Rejected++
	if j.replay.Counts.Rejected <= namedRecords {
		j.replay.Notes = append(j.replay.Notes, fmt.Sprintf("%s was rejected, and is left out: %s", addressOf(rec), why))
	}
}
