package actions

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// lookUp asks the ledger about r.
func (s *Service) lookUp(ctx context.Context, r *state.Resend, step string) (state.Held, error) {
	held, err := s.lookUpPage(ctx, []*state.Resend{r}, step)
	if err != nil {
		return state.Held{}, err
	}
	return held[0], nil
}

// compareDelivered notes in r whether a delivery equals its copy. A stored hash says nothing once the hash mode or
// the program has changed, so the ledger names each such delivery, and its payload is hashed again.
func (s *Service) compareDelivered(ctx context.Context, r *state.Resend, d *state.Delivery) error {
	var equal *bool
	delivered, err := s.readDelivered(ctx, r, d)
	if err == nil {
		equal, err = s.equalToday(ctx, r, d.Topic, delivered.Record)
	}
	if err != nil && (!unreadable(err) || ctx.Err() != nil) {
		return err
	}
	r.Document.Compared[d.SHA256] = equal
	return nil
}

// unreadable reports whether a retry would not find the record either.
func unreadable(err error) bool {
	return errors.Is(err, records.ErrNotKept) || errors.Is(err, records.ErrSearchLimit) ||
		errors.As(err, new(*records.AbsentError)) || errors.As(err, new(*records.DeniedError))
}

// readDelivered returns a record with the payload of d, from raw or from an output topic.
func (s *Service) readDelivered(ctx context.Context, r *state.Resend, d *state.Delivery) (*records.Record, error) {
	sum, err := parseSum(d.SHA256)
	if err != nil {
		return nil, err
	}
	raw, err := topics.ParseRecordAddress(d.Raw)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", records.ErrNotKept, err)
	}
	if rec, err := s.readPayload(ctx, raw, sum); rec != nil || err != nil {
		return rec, err
	}

	releases, err := s.cfg.Store.Snapshot(ctx, state.Query{Hashes: []string{d.SHA256}})
	if err != nil {
		return nil, err
	}
	var places []topics.RecordAddress
	for i := range releases.Resends {
		if x := &releases.Resends[i]; ledger.Tenant(x.Scope) == ledger.Tenant(r.Scope) {
			places = append(places, topics.RecordAddress(x.Held), topics.RecordAddress(x.To))
		}
	}
	for _, at := range places {
		if rec, err := s.readPayload(ctx, at, sum); rec != nil || err != nil {
			return rec, err
		}
	}
	return s.records.FindPayload(ctx, sum, []records.Arrival{arrivalOf(r, d, raw)})
}

func parseSum(text string) ([sha256.Size]byte, error) {
	sum, err := hex.DecodeString(text)
	if err != nil || len(sum) != sha256.Size {
		return [sha256.Size]byte{}, fmt.Errorf("the ledger has the malformed payload hash %q", text)
	}
	return [sha256.Size]byte(sum), nil
}

// readPayload returns nil and no error if the record at an address is gone, or has another payload.
func (s *Service) readPayload(ctx context.Context, at topics.RecordAddress, sum [sha256.Size]byte) (*records.Record, error) {
	rec, err := s.records.Read(ctx, at)
	if unreadable(err) || err == nil && sha256.Sum256(rec.Value) != sum {
		return nil, nil //nolint:nilnil // another topic may have it
	}
	return rec, err
}

// arrivalOf says where in clean to search for d.
func arrivalOf(r *state.Resend, d *state.Delivery, raw topics.RecordAddress) records.Arrival {
	id, _ := uuid.Parse(raw.Topic) // a release has the topic's name
	a := records.Arrival{
		Scope: topics.Scope{Tenant: ledger.Tenant(r.Scope), Flow: r.Document.Flow}, Topic: d.Topic,
		Origin:  ledger.Origin{Ingress: ledger.IngressKafka, Topic: ledger.TopicID(id), Partition: raw.Partition, Offset: raw.Offset},
		Verdict: ledger.New, DecidedAt: d.At, RecordTime: d.RecordTime,
	}
	if !d.Original {
		a.Verdict, a.Reason = ledger.Drift, ledger.ReasonCorrection
	}
	return a
}

// equalToday compares a delivered record of a raw topic with the copy that r releases.
func (s *Service) equalToday(ctx context.Context, r *state.Resend, topic string, delivered *kgo.Record) (equal *bool, err error) {
	c := comparison{
		decoder: func(topic string) Decoder { return s.decoderOf(r, topic) },
		topic:   r.Raw.Topic, document: r.Document,
		copy: func() (*kgo.Record, error) {
			h, err := s.readHeld(ctx, topics.RecordAddress(r.Held))
			if err != nil {
				return nil, err
			}
			return h.Record.Record, nil
		},
	}
	return c.equals(delivered, new(c.decoder(topic)(delivered, ledger.Origin{})))
}

// comparison compares delivered records with a held copy, under the copy's rules.
type comparison struct {
	decoder  func(rawTopic string) Decoder
	topic    string // the copy's raw topic
	document *state.Document
	copy     func() (*kgo.Record, error)
}

// equals takes a delivered record with its registration. It returns nil if the rules cannot read that record.
func (c *comparison) equals(delivered *kgo.Record, reg *ledger.Registration) (equal *bool, err error) {
	if reg.HashMode != c.document.Mode && reg.Reason != topics.CodeRegistryUnavailable {
		// It may be of another flow of the namespace, so give it the copy's scope and headers.
		h, err := c.copy()
		if err != nil {
			return nil, err
		}
		reg = new(c.decoder(c.topic)(&kgo.Record{Key: h.Key, Headers: h.Headers, Value: delivered.Value}, ledger.Origin{}))
	}
	if reg.Reason == topics.CodeRegistryUnavailable {
		return nil, errNoSchema()
	}
	// Under a later key version than its row's, only the stored hashes can tell.
	newer := docalias.PresetHash(reg.HashMode) == msgkey.HashDocument && docalias.PresetHash(c.document.Mode) == msgkey.HashIdentity
	if len(reg.Keys) > 0 && (!newer || c.document.Kind == "") {
		equal = new(reg.HashMode == c.document.Mode && hex.EncodeToString(reg.CanonicalSHA256[:]) == c.document.Canonical)
	}
	return equal, nil
}
