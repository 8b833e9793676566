package explain

import (
	"context"
	"crypto/sha256"

	"dedupledger/internal/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Payload is a record's original value and where it was read.
type Payload struct {
	Key    ledger.Key // for the audit event; Key.Key may be empty
	Value  []byte
	SHA256 [32]byte
	From   topics.RecordAddress
}

// Payload returns the original value of the raw or output record at p.
func (in *Inspector) Payload(ctx context.Context, tenants ledger.Tenants, p topics.RecordAddress) (*Payload, error) {
	rec, err := in.read(ctx, p)
	if err != nil {
		return nil, &ReadError{err}
	}
	if rec.Kind == topics.KindRaw {
		return in.rawPayload(tenants, rec)
	}
	out, err := readOutput(tenants, rec, placeOfRecord(rec).String())
	if err != nil {
		return nil, err
	}
	b := &Payload{Key: in.auditKey(out.Scope, out.Key), SHA256: out.PayloadSHA256}
	if !out.Reference && sha256.Sum256(rec.Value) == out.PayloadSHA256 {
		b.Value, b.From = rec.Value, placeOfRecord(rec)
		return b, nil
	}
	raw, err := in.read(ctx, out.Origin)
	switch {
	case err == nil && raw.IsSourceOf(rec, &out):
		b.Value, b.From = raw.Value, placeOfRecord(raw)
		return b, nil
	case err == nil: // the topic was recreated
		return nil, ExpiredError("The copy has no payload, and another record is at " + out.Origin.String() + " now.")
	case goneReason(err) != "":
		return nil, ExpiredError("The copy has no payload, and " + out.Origin.String() + " is no longer available: " + goneReason(err) + ".")
	}
	return nil, &ReadError{err}
}

func (in *Inspector) rawPayload(tenants ledger.Tenants, rec *records.Record) (*Payload, error) {
	reg := in.Evaluator.Registration(rec.Record, rec.Origin())
	if scope, _ := topics.ParseScope(reg.Account); !maySee(tenants, scope) {
		return nil, ErrHidden
	}
	b := &Payload{Key: ledger.Key{Scope: reg.Account}, Value: rec.Value, SHA256: reg.PayloadSHA256, From: placeOfRecord(rec)}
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
	if target, code := in.Rules.Ask(scope, key); key != "" && code == "" {
		return ledger.Key{Scope: target.Key.Scope, Key: key}
	}
	return ledger.Key{Scope: scope.String(), Key: key}
}

func placeOfRecord(rec *records.Record) topics.RecordAddress {
	return topics.RecordAddress{Topic: rec.Topic, Partition: rec.Partition, Offset: rec.Offset}
}
