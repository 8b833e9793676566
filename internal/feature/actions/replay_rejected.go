package actions

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/audit/records"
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

// loadRejections returns at least those of some offsets of a raw topic, by raw address.
func (j *judge) loadRejections(ctx context.Context, id uuid.UUID, name string, offsets []int64) (map[topics.RecordAddress]rejections, error) {
	found := map[topics.RecordAddress]rejections{}
	all, err := j.cfg.Store.RejectedRecords(ctx, id, slices.Min(offsets), slices.Max(offsets))
	for i := range all {
		at := topics.RecordAddress{Topic: name, Partition: all[i].Rejected.Partition, Offset: all[i].Rejected.Offset}
		found[at] = append(found[at], &all[i])
	}
	return found, err
}

// addRejected handles a record of which the consumer has rejected every delivery.
func (j *judge) addRejected(ctx context.Context, rec *kgo.Record, reg *ledger.Registration, v *state.Verdict, last *state.RejectedRecord) error {
	raw := j.source.asRaw(rec)
	if repeated, err := j.source.sendsAfter(ctx, &state.Version{Raw: state.Address(addressOf(raw))}, rec); repeated || err != nil {
		return err // in clean, its repetition is a record of its own
	}

	selection := &j.replay.Selection
	if !selection.NewID {
		j.leaveOut(rec, "a consumer would skip its dedup-id")
		return nil
	}

	out, err := j.source.output(ctx, rec, reg, v, last.Release)
	if out == nil {
		j.unjudged("%s was released, but the ledger no longer has its window", rec)
		return err
	}

	r, held, err := j.repeatOf(ctx, raw, out, last)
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
	j.send(reg.TenantFlow, rec, out)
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
		Address: addressOf(raw).String(), Replay: j.replay.ID, Again: j.replay.Selection.Again,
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
