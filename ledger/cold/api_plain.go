package cold

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
	"dedupledger/migrations"
)

var plainFunction = function{
	name: "dedup_call_plain",
	sql: `select at from dedup_call_plain($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13) at
		where ($14::bigint is null or dedup_deadline($14)) and ` + migrations.Guard(),
}

// isPlain reports whether calls is one request that may use the single-key path.
func isPlain(calls []ledger.Request) bool {
	if len(calls) != 1 {
		return false
	}
	c := &calls[0]
	if len(c.Keys) > 0 && docalias.IsFile(c.Keys[0].Key) { // its transport ID may be known
		return false
	}
	if c.Document.Feed != "" { // its feed may have an answer
		return false
	}
	isNamedInvoice := c.ByDocument && c.Document.Kind != "" && len(c.Keys) == 2 && docalias.IsInvoiceName(c.Keys[1].Key)
	return (len(c.Keys) == 1 || isNamedInvoice) && c.Origin.Ingress == ledger.IngressAPI && c.Attempt == "" && c.Reason == "" && c.HashMode != "" && c.LockWait == 0 &&
		(c.ByDocument || c.AllowedIngress != "both" && !c.Shared)
}

// callPlain registers a new key more cheaply than the chunk function. A nil response means
// that nothing was written and the chunk function is needed.
func (l *Ledger) callPlain(ctx context.Context, c *ledger.Request) (*ledger.Response, error) {
	if c.ByDocument {
		return l.callDocument(ctx, c)
	}

	key := &c.Keys[0]
	p := &params{}
	p.text(key.Scope)
	p.text(c.TenantFlow)
	p.int8(c.Bytes)
	p.int8(key.Digest())
	p.text(key.Key)
	p.int4(seconds(key.Window))
	p.bytea(c.PayloadSHA256[:])
	if c.HashMode == ledger.HashRaw {
		p.add(pgtype.ByteaOID, nil)
		p.optional("")
	} else {
		p.bytea(c.CanonicalSHA256[:])
		p.text(c.HashMode)
	}
	p.optional(c.SourceService)
	p.text(c.Origin.Client)
	p.text(c.Origin.Attempt)
	p.bool(c.Named)
	var at *time.Time
	if err := l.callBeforeDeadline(ctx, []ledger.Request{*c}, plainFunction, p, func(r *row) { r.scan(&at) }); err != nil || at == nil {
		return nil, err
	}
	called := ledger.RequestResult{Verdict: ledger.New, Inserted: true, Sole: c.Named}
	inserted(&called.Entry, &c.Registration, at.UTC())
	return &ledger.Response{Now: at.UTC(), Results: []ledger.RequestResult{called}}, nil
}
