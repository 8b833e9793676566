package actions

import (
	"context"
	"encoding/hex"
	"errors"

	"github.com/google/uuid"

	"dedupledger/client"
	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// howBehind is the answer of dedup_send_again while the ledger may lack deliveries.
const howBehind = "behind"

func errBehind() error {
	return refuse(client.CodeBehindKafka, "PostgreSQL was restarted or restored, and may lack a resend of a rejected record; repeat this when the filter has recovered")
}

// locateRejected finds out which records of a release the consumer has rejected. Their release repeats
// that delivery, and their items get the address of its record in clean.
func (s *Service) locateRejected(ctx context.Context, q *Request, items []Item) {
	raws := make([]state.Address, len(items))
	for i := range items {
		if it := &items[i]; it.Err == nil {
			raws[i], it.Err = s.rawAddress(ctx, it.at)
		}
	}

	last, err := s.cfg.Store.LastRejections(ctx, raws)
	for i := range items {
		switch it := &items[i]; {
		case it.Err != nil:
		case err != nil:
			it.Err = err
		case last[i] != nil:
			it.Err = s.locateDelivery(ctx, q, it, last[i])
		}
	}
}

// rawAddress returns the address of a raw record, or of an output's raw record.
func (s *Service) rawAddress(ctx context.Context, at topics.RecordAddress) (state.Address, error) {
	if s.cfg.Router.Kind(at.Topic) <= topics.KindRaw {
		return state.Address(at), nil
	}

	defer records.EndTurn(ctx)
	h, err := s.readHeld(ctx, at)
	if err != nil {
		return state.Address{}, err
	}
	raw := state.Address(h.out.Origin)
	if h.out.TopicID != (ledger.TopicID{}) {
		raw.Topic = h.out.TopicID.String()
	}
	return raw, nil
}

// locateDelivery makes it the release that repeats a rejected delivery.
func (s *Service) locateDelivery(ctx context.Context, q *Request, it *Item, rejected *state.LastRejection) error {
	defer records.EndTurn(ctx)
	if !q.maySee(rejected.Scope) {
		return ErrHidden
	}

	rejected.Repeat(&it.Resend)
	it.ID = repeatID(&it.Resend)
	rec, err := s.readRejected(ctx, &rejected.RejectedRecord, rejected.RawTopic)
	if errors.Is(err, records.ErrNotKept) {
		return refuse(client.CodePayloadExpired, "the rejected record has expired from clean; ask the partner to resend it")
	} else if err != nil {
		return err
	}
	it.at = addressOf(rec.Record)
	return nil
}

// readRejected returns the record in clean that the consumer has rejected.
func (s *Service) readRejected(ctx context.Context, r *state.RejectedRecord, rawTopic string) (*records.Record, error) {
	if r.Release != nil {
		rec, err := s.records.Read(ctx, topics.RecordAddress(r.Release.To))
		if errors.As(err, new(*records.AbsentError)) {
			return nil, records.ErrNotKept
		}
		return rec, err
	}

	facts := r.Rejected
	var sum [32]byte
	if _, err := hex.Decode(sum[:], []byte(facts.SHA256)); err != nil {
		return nil, err
	}
	arrival := records.Arrival{
		Scope: topics.Scope{Tenant: ledger.Tenant(r.Scope), Flow: facts.Flow}, Topic: rawTopic,
		Origin:  ledger.Origin{Ingress: ledger.IngressKafka, Topic: ledger.TopicID(facts.Topic), Partition: facts.Partition, Offset: facts.Offset},
		Verdict: ledger.Drift, Reason: ledger.ReasonCorrection, // any record of clean, found by its offset
		DecidedAt: r.FirstSeenAt, OwnOutput: true,
	}
	if facts.Review != nil {
		arrival.DecidedAt, arrival.RecordTime = facts.DeliveredAt, facts.Review.RecordTime
	}
	return s.records.FindPayload(ctx, sum, []records.Arrival{arrival})
}

// repeatID is the dedup-id of the release that repeats a rejected delivery. There is one for each rejection.
func repeatID(r *state.Resend) uuid.UUID {
	if r.Again {
		return uuid.NewSHA1(r.Repeats, []byte("again:"+r.Reason))
	}
	return uuid.NewSHA1(r.Repeats, []byte("repeat"))
}

// identifyRejected is identify for a record of clean. The rejection has named its row and payload.
func identifyRejected(h *held, r *state.Resend) error {
	out := &h.out
	if hex.EncodeToString(out.PayloadSHA256[:]) != r.SHA256 || out.Scope.Tenant != ledger.Tenant(r.Scope) {
		return refuse(client.CodePayloadExpired, "%s holds another record now", addressOf(h.Record.Record))
	}

	r.Held, r.Raw = state.Address(addressOf(h.Record.Record)), state.Address(out.Origin)
	r.TenantFlow = out.Scope.String()
	r.Key = out.Key
	r.Matched = out.Matched
	r.ExpiresAt, r.KeyedAt = out.ExpiresAt, r.FirstSeenAt

	r.VersionOf = out.ID
	named, _ := topics.Last(h.Headers, topics.HeaderVersionOf)
	if first, err := uuid.ParseBytes(named); err == nil {
		r.VersionOf = first
	}
	return nil
}
