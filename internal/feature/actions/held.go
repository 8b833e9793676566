package actions

import (
	"cmp"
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
	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/audit/records"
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
	return heldOf(rec)
}

func heldOf(rec *records.Record) (*held, error) {
	out, err := topics.ReadOutput(rec.Record)
	if err != nil {
		return nil, refuse(client.CodeNotFound, "%s: %v", addressOf(rec.Record), err)
	}
	return &held{rec, out}, nil
}

func (h *held) hasPayload() bool {
	return !h.out.Reference && sha256.Sum256(h.Value) == h.out.PayloadSHA256
}

// id identifies the held copy by its headers, so it survives mirroring and a recreated raw
// topic. It becomes the dedup-id of a released record.
func (h *held) id() uuid.UUID {
	o := &h.out
	return uuid.NewSHA1(uuid.NameSpaceURL, fmt.Appendf(nil, "dedup-ledger:held:%s %s %s %x %d", o.Origin, o.Scope, o.Key, o.PayloadSHA256, h.Timestamp.UnixMilli()))
}

// heldIn returns the kind of topic whose records an action takes.
func heldIn(kind string, asIs bool) topics.Kind {
	if kind == state.KindRelease && !asIs {
		return topics.KindDuplicates
	}
	return topics.KindDeadLetter
}

// identify fills in which record r sends.
func (s *Service) identify(h *held, r *state.Resend) {
	r.ID, r.SHA256 = h.resendID(r), hex.EncodeToString(h.out.PayloadSHA256[:])
	r.Held, r.Raw = state.Address(addressOf(h.Record.Record)), state.Address(h.out.Origin)
	r.RawTopicID = cmp.Or(uuid.UUID(h.out.TopicID), r.RawTopicID)
	if h.out.Scope != (topics.Scope{}) {
		r.TenantFlow = h.out.Scope.String()
		r.Scope, r.Key = cmp.Or(h.out.LedgerScope, s.cfg.LedgerScope(h.out.Scope, h.out.Key, h.out.FirstSeenAt)), h.out.Key
	}
	if h.Kind == topics.KindDuplicates {
		r.Original, r.FirstSeenAt, r.ExpiresAt = h.original(r.Scope), h.out.FirstSeenAt, h.out.ExpiresAt
		r.Matched, r.Reverts = h.out.Matched, h.out.Reason == ledger.ReasonReverted
		reusesID := h.out.Reason == ledger.ReasonAfterWindow && !ledger.HasNumber(r.Key) // a document gets a row of its own
		r.EqualFile = reusesID || h.out.Reason == ledger.ReasonEqualFile || h.out.Reason == ledger.ReasonFeedRepeats
		r.SameBody = h.out.Reason == ledger.ReasonSameBody
		r.HeldKeys = append([]string{h.out.Matched}, h.out.Aliases...)
		if h.out.Reason != ledger.ReasonOtherDocument && (ledger.IsDocumentKey(r.Key) || slices.ContainsFunc(r.HeldKeys, ledger.IsDocumentKey)) {
			r.KeyedAt = r.FirstSeenAt
		}
	}
}

// prepare fills in r, whose kind is set, and builds the record to send.
func (s *Service) prepare(ctx context.Context, h *held, r *state.Resend, erased state.Erasures) (*kgo.Record, error) {
	if r.Repeats != uuid.Nil {
		if err := identifyRejected(h, r); err != nil {
			return nil, err
		}
	} else if s.identify(h, r); h.Kind != heldIn(r.Kind, r.AsIs) {
		return nil, refuse(client.CodeActionConflict, "the record is in %s: release takes duplicates and rejected deliveries, redrive and release --as-is take dead letters, and replay takes what was NEW", h.Kind)
	}
	if r.EqualFile && r.Key == "" {
		return nil, refuse(client.CodeActionConflict, "the answer for its feed holds this empty file, and there is nothing to deliver")
	}
	if erased.Cover(h.out.Scope.String(), h.out.FirstSeenAt, h.Timestamp) {
		return nil, refuse(client.CodeActionConflict, "the tenant %s was erased after this record arrived", h.out.Scope.Tenant)
	}
	raw, err := s.rawOf(ctx, h, r)
	if err != nil {
		return nil, err
	}
	if raw == nil && !h.hasPayload() {
		return nil, refuse(client.CodePayloadExpired, "the held copy has no payload and the raw record %s has expired; ask the partner to resend, and release that copy", h.out.Origin)
	}
	route, err := s.cfg.Router.Route(r.Raw.Topic)
	if err != nil {
		return nil, refuse(client.CodeActionConflict, "%v", err)
	}
	if r.Kind == state.KindRedrive {
		r.To.Topic = route.Raw
		return s.redriven(ctx, h, raw, r)
	}
	r.To.Topic = route.Clean
	if h.Kind == topics.KindDeadLetter {
		return s.prepareAsIs(ctx, h, raw, r)
	}
	if raw == nil {
		raw = new(*h.Record.Record)
		if docalias.IsFile(r.Key) || h.out.Reason == ledger.Unkeyed || ledger.IsShared(r.Scope) && !ledger.HasNumber(r.Key) {
			raw.Headers = topics.InputHeaders(raw) // the filter's dedup-key must not count as the sender's
		}
	}
	if err := s.addDocument(ctx, raw, r); err != nil {
		return nil, err
	}
	return s.withFacts(topics.Released(h.Record.Record, raw.Value, r.ID), r.Raw.Topic), nil
}

// rawOf returns the raw record of a held copy, or nil if it is gone. It also names the raw
// topic in r, because the header may have had the topic ID.
func (s *Service) rawOf(ctx context.Context, h *held, r *state.Resend) (*kgo.Record, error) {
	raw, err := s.readRawOf(ctx, h)
	switch {
	case err != nil:
		return nil, err
	case raw != nil:
		r.Raw.Topic = raw.Topic
		return raw.Record, nil
	case s.cfg.Router.IsRaw(r.Raw.Topic):
		return nil, nil //nolint:nilnil // the held copy may suffice
	}
	t, err := s.rawTopic(ctx, h.out.Origin)
	if t != nil {
		r.Raw.Topic = t.Name
	}
	return nil, err
}

// readRawOf returns nil and no error if the raw record of a held copy is gone.
func (s *Service) readRawOf(ctx context.Context, h *held) (*records.Record, error) {
	at := h.out.Origin
	for {
		raw, err := s.records.Read(ctx, at)
		absent, isAbsent := errors.AsType[*records.AbsentError](err)
		switch {
		case err != nil && !isAbsent:
			return nil, err
		case raw != nil && raw.IsSourceOf(h.Record, &h.out) && (h.Key == nil || slices.Equal(h.Key, raw.Key)):
			return raw, nil
		case isAbsent && absent.Why == records.Gone && h.hasPayload(), h.out.TopicID == ledger.TopicID{}, at.Topic == h.out.TopicID.String():
			return nil, nil //nolint:nilnil // the held copy may suffice
		}
		at.Topic = h.out.TopicID.String() // it may have been saved before another topic got the name
	}
}

// redriven builds the copy of a dead letter that goes back to its raw topic. It gets the
// current time, or retention could delete it before the filter reads it.
func (s *Service) redriven(ctx context.Context, h *held, raw *kgo.Record, r *state.Resend) (rec *kgo.Record, err error) {
	rebuilt := raw == nil
	if rebuilt {
		if raw, err = s.rebuildRaw(h, r.Raw.Topic); err != nil {
			return nil, err
		}
	}
	rec = &kgo.Record{Topic: r.Raw.Topic, Key: raw.Key, Value: raw.Value, Headers: slices.Clone(raw.Headers), Timestamp: time.Now()}
	if err := s.restoreFile(ctx, h, rec); err != nil {
		return nil, err
	}
	setHeader(rec, topics.HeaderAction, state.KindRedrive+"/"+topics.RecordAddress(r.Raw).String())
	reg, err := s.decodeFirst(ctx, rec, r)
	if err == nil {
		reg, err = s.withAnswer(ctx, rec, &reg, ledger.Origin{})
	}
	switch {
	case err != nil:
		return nil, err
	case reg.Reason == topics.CodeRegistryUnavailable:
		return nil, errNoSchema()
	case reg.IsTombstone(), reg.IsHeldEmptyFile():
		return rec, nil
	case len(reg.Keys) == 0:
		return nil, refuse(client.CodeActionConflict, "the record is still INVALID under the current rules: %s", reg.Reason)
	}
	r.Scope, r.Key = reg.Keys[0].Scope, reg.Keys[0].Key
	if !rebuilt || !reg.Both || reg.Attempt != "" {
		return rec, nil
	}
	// Releases up to 0.2.0 did not keep dedup-attempt. Without it the record would be a
	// duplicate of its own API registration.
	held, err := s.cfg.Store.HeldByAPI(ctx, reg.Keys[0])
	if held {
		return nil, refuse(client.CodeActionConflict, "the API has registered the key %s, and the dead letter names no attempt; to send it to clean, reopen the key first", r.Key)
	}
	return rec, err
}

// withAnswer returns the registration of an empty file under its feed's answer, and that of any other record unchanged.
func (s *Service) withAnswer(ctx context.Context, rec *kgo.Record, reg *ledger.Registration, at ledger.Origin) (ledger.Registration, error) {
	if isEmptyFile := len(reg.Keys) == 0 && reg.Document.Feed != ""; !isEmptyFile || s.cfg.Choose == nil {
		return *reg, nil
	}
	return s.cfg.Choose(ctx, s.cfg.Planner.Ledger, rec, at)
}

// keyAsSent gives a redrive the key that its record has at its new offset. The key of a record without an ID
// depends on that address, and the redrive's verdict is looked up by the key.
func (s *Service) keyAsSent(ctx context.Context, rec *kgo.Record, r *state.Resend) {
	at := ledger.Origin{Ingress: ledger.IngressKafka, Topic: ledger.TopicID(r.ToTopicID), Partition: rec.Partition, Offset: rec.Offset}
	reg, err := s.withAnswer(ctx, rec, new(s.cfg.Decoder(rec.Topic)(rec, at)), at)
	if err != nil { // only the report suffers, so the record is still sent
		s.cfg.Log.Warn("looking up the key of a redriven record failed", "error", err)
	} else if len(reg.Keys) > 0 {
		r.Scope = reg.Keys[0].Scope
		r.Key = reg.Keys[0].Key
	}
}

// errNoSchema refuses an action while the Schema Registry, which a key needs, is unavailable.
func errNoSchema() error {
	return refuse(client.CodeRecordsUnavailable, "the Schema Registry is unavailable, or PostgreSQL; dedup doctor says why. Repeat the action when it answers")
}

// rebuildRaw restores the producer's dedup-* headers, which the filter replaced.
func (s *Service) rebuildRaw(h *held, topic string) (*kgo.Record, error) {
	rec := &kgo.Record{Topic: topic, Key: h.Key, Value: h.Value, Headers: topics.InputHeaders(h.Record.Record)}
	_, hasKey := topics.Last(rec.Headers, topics.HeaderKey)
	_, hasScope := topics.Last(rec.Headers, topics.HeaderScope)
	reason := h.out.Reason
	if reason == topics.CodeTenantMismatch && !hasScope || strings.HasPrefix(reason, "header.") && reason != "header.missing_key" {
		return nil, refuse(client.CodePayloadExpired, "the raw record %s has expired, and the dead letter lacks the header that caused %s", h.out.Origin, reason)
	}
	if !hasScope && h.out.Scope != (topics.Scope{}) { // releases up to 0.2.0 did not keep it
		setHeader(rec, topics.HeaderScope, h.out.Scope.String())
	}
	switch {
	case hasKey || h.out.TopicID != ledger.TopicID{} || h.out.Key == "":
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
