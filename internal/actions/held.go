package actions

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/client"
	"dedupledger/internal/actions/state"
	"dedupledger/internal/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// held is a committed record of duplicates or dead-letter. It proves that the filter kept
// the raw record out of clean, which the ledger alone cannot.
type held struct {
	*records.Record
	out topics.Output
}

func (s *Service) readHeld(ctx context.Context, at topics.RecordAddress) (*held, error) {
	rec, err := s.records.Read(ctx, at)
	if err != nil {
		return nil, err
	}
	out, err := topics.ReadOutput(rec.Record)
	if err != nil {
		return nil, refuse(client.CodeNotFound, "%s: %v", at, err)
	}
	return &held{rec, out}, nil
}

// id identifies the held copy by its headers, so it survives mirroring and a recreated raw
// topic. It becomes the dedup-id of a released record.
func (h *held) id() uuid.UUID {
	o := &h.out
	return uuid.NewSHA1(uuid.NameSpaceURL, fmt.Appendf(nil, "dedup-ledger:held:%s %s %s %x %d", o.Origin, o.Scope, o.Key, o.PayloadSHA256, h.Timestamp.UnixMilli()))
}

// heldIn returns the kind of topic whose records an action takes.
func heldIn(kind string) topics.Kind {
	if kind == state.KindRelease {
		return topics.KindDuplicates
	}
	return topics.KindDeadLetter
}

// prepare fills in r, whose kind is set, and builds the record to send.
func (s *Service) prepare(ctx context.Context, h *held, r *state.Resend) (*kgo.Record, error) {
	r.ID, r.SHA256 = h.id(), hex.EncodeToString(h.out.PayloadSHA256[:])
	r.Held, r.Raw = state.Address{Topic: h.Topic, Partition: h.Partition, Offset: h.Offset}, state.Address(h.out.Origin)
	if h.out.Scope != (topics.Scope{}) {
		r.Scope, r.Key = s.cfg.LedgerScope(h.out.Scope, h.out.Key), h.out.Key
	}
	if h.Kind != heldIn(r.Kind) {
		return nil, refuse(client.CodeActionConflict, "the record is in %s: release takes duplicates, redrive takes dead letters, and replay takes what was NEW", h.Kind)
	}
	raw, err := s.rawOf(ctx, h)
	if err != nil {
		return nil, err
	}
	if raw != nil {
		r.Raw.Topic = raw.Topic // the header may have had the topic ID
	} else if h.out.Reference || sha256.Sum256(h.Value) != h.out.PayloadSHA256 {
		return nil, refuse(client.CodePayloadExpired, "the held copy has no payload and the raw record %s has expired; ask the partner to resend, for a duplicate after dedup reopen", h.out.Origin)
	}
	route, err := s.cfg.Router.Route(r.Raw.Topic)
	if err != nil {
		return nil, refuse(client.CodeActionConflict, "%v", err)
	}
	if r.Kind == state.KindRedrive {
		r.To.Topic = route.Raw
		return s.redriven(h, raw, r)
	}
	r.To.Topic = route.Clean
	if raw == nil {
		raw = h.Record.Record
	}
	return topics.Released(h.Record.Record, raw.Value, r.ID), nil
}

// rawOf returns the raw record of a held copy, or nil if it is gone.
func (s *Service) rawOf(ctx context.Context, h *held) (*kgo.Record, error) {
	raw, err := s.records.Read(ctx, h.out.Origin)
	if err != nil && !errors.As(err, new(*records.AbsentError)) {
		return nil, err
	}
	// A recreated topic has another record at that address.
	if raw == nil || raw.Kind != topics.KindRaw || sha256.Sum256(raw.Value) != h.out.PayloadSHA256 || h.Key != nil && !slices.Equal(h.Key, raw.Key) {
		return nil, nil //nolint:nilnil // the held copy may suffice
	}
	return raw.Record, nil
}

// redriven builds the copy of a dead letter that goes back to its raw topic. It gets the
// current time, or retention could delete it before the filter reads it.
func (s *Service) redriven(h *held, raw *kgo.Record, r *state.Resend) (rec *kgo.Record, err error) {
	if raw == nil {
		if raw, err = s.rebuildRaw(h); err != nil {
			return nil, err
		}
	}
	rec = &kgo.Record{Topic: r.Raw.Topic, Key: raw.Key, Value: raw.Value, Headers: slices.Clone(raw.Headers), Timestamp: time.Now()}
	setHeader(rec, topics.HeaderAction, state.KindRedrive+"/"+topics.RecordAddress(r.Raw).String())
	reg := s.cfg.Decoder(rec.Topic)(rec, ledger.Origin{})
	if len(reg.Keys) == 0 {
		return nil, refuse(client.CodeActionConflict, "the record is still INVALID under the current rules: %s", reg.Reason)
	}
	r.Scope, r.Key = reg.Keys[0].Scope, reg.Keys[0].Key
	return rec, nil
}

// rebuildRaw restores the producer's dedup-* headers, which the filter replaced.
func (s *Service) rebuildRaw(h *held) (*kgo.Record, error) {
	reason := h.out.Reason
	if reason == topics.CodeTenantMismatch || strings.HasPrefix(reason, "header.") && reason != "header.missing_key" {
		return nil, refuse(client.CodePayloadExpired, "the raw record %s has expired, and the dead letter lacks the header that caused %s", h.out.Origin, reason)
	}
	rec := &kgo.Record{Topic: h.out.Origin.Topic, Key: h.Key, Value: h.Value}
	rec.Headers = slices.DeleteFunc(slices.Clone(h.Headers), func(x kgo.RecordHeader) bool { return topics.Ours(x.Key) && x.Key != topics.HeaderScope })
	switch key, sent := topics.Last(h.Headers, topics.HeaderInputKey); {
	case sent:
		setHeader(rec, topics.HeaderKey, string(key))
	case h.out.TopicID != ledger.TopicID{} || h.out.Key == "":
	// Release 0.1.0 wrote neither a topic ID nor the producer's key.
	case strings.HasPrefix(h.out.Key, "hdr:"):
		setHeader(rec, topics.HeaderKey, h.out.Key)
	default:
		if keys := s.cfg.Decoder(rec.Topic)(rec, ledger.Origin{}).Keys; len(keys) == 0 || keys[0].Key != h.out.Key {
			return nil, refuse(client.CodePayloadExpired, "the raw record %s has expired, and the dead letter does not say whether its key came from the producer or from earlier rules", h.out.Origin)
		}
	}
	return rec, nil
}

func setHeader(rec *kgo.Record, name, value string) {
	rec.Headers = slices.DeleteFunc(rec.Headers, func(h kgo.RecordHeader) bool { return h.Key == name })
	rec.Headers = append(rec.Headers, kgo.RecordHeader{Key: name, Value: []byte(value)})
}
