package cold

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/ledger"
)

var drainFunction = newFunction("dedup_drain",
	"at, states, live_gate, live_client, live_attempt, live_first, live_expires, live_payload, live_retry", 10)

// Drain implements ledger.Drainer in one statement.
func (l *Ledger) Drain(ctx context.Context, rows []ledger.Queued) (*ledger.DrainAnswer, error) {
	if len(rows) > ledger.MaxChunk {
		return nil, fmt.Errorf("draining %d rows at once; %d are allowed", len(rows), ledger.MaxChunk)
	}
	var d drained
	if err := l.call(ctx, drainFunction, drainParams(rows), d.read); err != nil {
		return nil, err
	}
	if len(d.states) != len(rows) {
		return nil, fmt.Errorf("draining %d rows: %w: got %d results", len(rows), ledger.ErrSchema, len(d.states))
	}
	out := &ledger.DrainAnswer{Now: d.now.UTC(), States: make([]ledger.Drained, len(rows)), Entries: make([]ledger.CacheEntry, len(rows))}
	for i := range rows {
		out.States[i] = ledger.Drained(d.states[i]) //nolint:gosec // 1 to 3
		out.Entries[i] = d.cacheEntry(i, rows[i].CacheEntry)
	}
	return out, nil
}

// APIScopes returns up to ledger.MaxAdmitted API-fed ledger scopes. Errors are as for Ping.
func (l *Ledger) APIScopes(ctx context.Context) (scopes []string, err error) {
	const sql = "select array(select scope::text from dedup_scope where gate = $1 limit $2)"
	if err := l.pool.QueryRow(ctx, sql, int16(ledger.IngressAPI), ledger.MaxAdmitted).Scan(&scopes); err != nil {
		return nil, classify("reading the scopes of the API", err)
	}
	return scopes, nil
}

// drained is the function's answer: parallel arrays, by line.
type drained struct {
	now             time.Time
	states          []int16
	gate            []pgtype.Int2 // of the live row; nil if all rows were inserted unchanged
	client, attempt []pgtype.Text
	first, expires  []pgtype.Timestamptz
	payload         [][]byte
	retry           []pgtype.Int8
}

func (d *drained) read(r *row) {
	r.scan(&d.now, &d.states, &d.gate, &d.client, &d.attempt, &d.first, &d.expires, &d.payload, &d.retry)
}

// cacheEntry returns the entry that replaces the reservation f of line i.
func (d *drained) cacheEntry(i int, f ledger.CacheEntry) ledger.CacheEntry {
	switch {
	case d.gate == nil:
	case !d.gate[i].Valid:
		f.Closed = true
	default:
		f.Origin = ledger.Origin{Ingress: ledger.Ingress(d.gate[i].Int16), Client: d.client[i].String, Attempt: d.attempt[i].String} //nolint:gosec // 2 or 3
		f.FirstSeenAt, f.ExpiresAt, f.RetryCount = d.first[i].Time.UTC(), d.expires[i].Time.UTC(), d.retry[i].Int64
		copy(f.PayloadSHA256[:], d.payload[i])
	}
	return f
}

func drainParams(rows []ledger.Queued) *params {
	n := len(rows)
	scope, account, digest, key, first, expires := texts(n), texts(n), int8s(n), keys(n), times(n), times(n)
	payload, source, client, attempt := byteas(n), texts(n), texts(n), texts(n)
	for i := range rows {
		r := &rows[i]
		scope.text(r.Scope)
		account.text(r.TenantFlow)
		digest.int64(ledger.Key{Scope: r.Scope, Key: r.Key}.Digest())
		key.text(r.Key)
		first.time(r.FirstSeenAt)
		expires.time(r.ExpiresAt)
		payload.raw(r.PayloadSHA256[:])
		source.optional(r.Source)
		client.text(r.Origin.Client)
		attempt.text(r.Origin.Attempt)
	}
	p := &params{}
	p.arrays(scope, account, digest, key, first, expires, payload, source, client, attempt)
	return p
}
