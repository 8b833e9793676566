package explain

import (
	"context"
	"crypto/sha256"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Payload is a record's original value and where it was read.
type Payload struct {
	Key    ledger.Key // for the audit event; Key.Key may be empty
	Scope  string     // its tenant:flow
	Value  []byte
	SHA256 [32]byte
	From   topics.RecordAddress

	// How to find the record in the ledger: its entry, or else its raw address.
	arrival *Arrival
	raw     ledger.RecordAddress

	originalAt time.Time // of a held copy, as in Arrival

	record *kgo.Record // from Retrieve, without its value
}

// HeldAs notes the event of the payload's record, which spares Original a look-up. It may be nil or outdated.
func (b *Payload) HeldAs(x *ledger.RecordEvent) {
	if x != nil && x.RowKey == b.Key.Key {
		b.originalAt = x.RowFirstSeenAt
	}
}

// Payload returns the original value of the raw or output record at p. If that is gone, it
// looks for a copy with the hash that the ledger recorded. likely, if set, is tried first as the
// record's key.
func (in *Inspector) Payload(ctx context.Context, tenants ledger.Tenants, p topics.RecordAddress, likely ledger.Key) (*Payload, error) {
	rec, err := in.read(ctx, p)
	switch {
	case err == nil && rec.Kind == topics.KindRaw:
		return in.rawPayload(tenants, rec)
	case err == nil:
		return in.outputPayload(ctx, tenants, rec)
	case in.Records != nil && goneReason(err) != "" && in.topicKind(p.Topic) <= topics.KindRaw:
		if b, err := in.fromLedger(ctx, tenants, ledger.RecordAddress{Topic: p.Topic, Partition: p.Partition, Offset: p.Offset}, likely); b != nil || err != nil {
			return b, err
		}
	}
	return nil, &ReadError{err}
}

func (in *Inspector) outputPayload(ctx context.Context, tenants ledger.Tenants, rec *records.Record) (*Payload, error) {
	out, err := readOutput(tenants, rec, placeOfRecord(rec).String())
	if err != nil {
		return nil, err
	}
	b := &Payload{Key: in.auditKey(out.Scope, out.Key), Scope: out.Scope.String(), SHA256: out.PayloadSHA256, raw: rawPlace(&out)}
	if rec.Kind == topics.KindDuplicates && out.Matched == "" { // otherwise its row has another key
		b.originalAt = out.FirstSeenAt
	}
	if !out.Reference && sha256.Sum256(rec.Value) == out.PayloadSHA256 {
		b.Value, b.From = rec.Value, placeOfRecord(rec)
		return b, nil
	}
	raw, err := in.read(ctx, out.Origin)
	var why string
	switch {
	case err == nil && raw.IsSourceOf(rec, &out):
		b.Value, b.From = raw.Value, placeOfRecord(raw)
		return b, nil
	case err == nil: // the topic was recreated
		why = "another record is at " + out.Origin.String() + " now"
	case goneReason(err) != "":
		why = out.Origin.String() + " is no longer available: " + goneReason(err)
	default:
		return nil, &ReadError{err}
	}
	return in.sameAs(ctx, tenants, b, &out, ExpiredError("The copy has no payload, and "+why+"."))
}

// sameAs fills b from another copy of its key with the same hash, or returns expired. It does
// not need the output's own event, which is not stored for late copies.
func (in *Inspector) sameAs(ctx context.Context, tenants ledger.Tenants, b *Payload, out *topics.Output, expired error) (*Payload, error) {
	events, err := in.eventsSince(ctx, tenants, b.Key, out.FirstSeenAt)
	if err != nil {
		return nil, err
	}
	same, err := in.Retrieve(ctx, &Arrival{Key: b.Key, SHA256: b.SHA256}, events)
	switch {
	case errors.As(err, new(ExpiredError)):
		return nil, expired
	case err != nil:
		return nil, err
	}
	b.Value, b.From = same.Value, same.From
	return b, nil
}

func (in *Inspector) rawPayload(tenants ledger.Tenants, rec *records.Record) (*Payload, error) {
	reg := in.Evaluator.Registration(rec.Record, rec.Origin())
	if scope, _ := topics.ParseScope(reg.TenantFlow); !maySee(tenants, scope) {
		return nil, ErrHidden
	}
	b := &Payload{Key: ledger.Key{Scope: reg.TenantFlow}, Scope: reg.TenantFlow, Value: rec.Value, SHA256: reg.PayloadSHA256, From: placeOfRecord(rec)}
	b.raw = ledger.RecordAddress{Topic: rec.TopicID.String(), Partition: rec.Partition, Offset: rec.Offset}
	if len(reg.Keys) > 0 {
		b.Key = ledger.Key{Scope: reg.Keys[0].Scope, Key: reg.Keys[0].Key}
	}
	return b, nil
}

// auditKey returns the ledger key under which a download is audited.
func (in *Inspector) auditKey(scope topics.Scope, key string) ledger.Key {
	if scope.Tenant == "" {
		return ledger.Key{Scope: ledger.UnreadableScope, Key: key}
	}
	if flow, known := in.Flows.Set.Flow(scope.String()); known && rules.SharedByChannels(key) {
		return ledger.Key{Scope: flow.LedgerScopeOf(key), Key: key}
	}
	if target, code := in.Rules.Ask(scope, key); key != "" && code == "" {
		return ledger.Key{Scope: target.Key.Scope, Key: key}
	}
	return ledger.Key{Scope: scope.String(), Key: key}
}

func placeOfRecord(rec *records.Record) topics.RecordAddress {
	return topics.RecordAddress{Topic: rec.Topic, Partition: rec.Partition, Offset: rec.Offset}
}
