package cold

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5/pgxpool"

	"dedupledger/internal/core/state"
)

// ActionStore stores releases, redrives and replays. It is for the dedup command only.
type ActionStore struct{ *Ledger }

// run executes a statement whose only parameter is JSON. It scans the result into dst, if given.
func (s ActionStore) run(ctx context.Context, attempt, sql string, arg any, dst ...any) error {
	doc, err := json.Marshal(arg)
	if err != nil {
		return fmt.Errorf("%s: %w", attempt, err)
	}
	err = s.send(ctx, func(sent context.Context, conn *pgxpool.Conn) error {
		if len(dst) > 0 {
			return conn.QueryRow(sent, sql, string(doc)).Scan(dst...)
		}
		_, err := conn.Exec(sent, sql, string(doc))
		return err
	})
	if err != nil {
		return s.failed(ctx, attempt, err)
	}
	return nil
}

// Snapshot reads resends and replays together with the applied offset of the operator topic.
func (s ActionStore) Snapshot(ctx context.Context, q state.Query) (*state.Snapshot, error) {
	doc, err := json.Marshal(q)
	if err != nil {
		return nil, fmt.Errorf("encoding a query: %w", err)
	}
	var snap state.Snapshot
	if err := s.ask(ctx, "reading operator actions", &snap, `select dedup_snapshot($1::jsonb)`, string(doc)); err != nil {
		return nil, err
	}
	return &snap, nil
}

// Rows are locked in the order of their IDs, but queued in the order of the request.
const enqueueSQL = `
insert into dedup_resend as r (id, state, doc, queued_at)
select distinct on (1) (x.doc->>'id')::uuid, 'queued', x.doc, now() + x.n * interval '1 microsecond'
from jsonb_array_elements($1::jsonb) with ordinality x(doc, n) order by 1, x.n
on conflict (id) do update set state = 'queued', doc = excluded.doc, queued_at = excluded.queued_at where r.state = 'failed'`

// Enqueue queues the resends that are neither queued nor sent.
func (s ActionStore) Enqueue(ctx context.Context, rs []state.Resend) error {
	return s.run(ctx, "queueing records", enqueueSQL, rs)
}

// FailResend takes a resend off the queue and audits the failure.
func (s ActionStore) FailResend(ctx context.Context, id uuid.UUID, code, why string) error {
	return s.run(ctx, "recording a failed action", `select dedup_resend_failed($1::jsonb)`, map[string]any{"id": id, "code": code, "error": why})
}

// Apply stores receipts. It returns false if the applied offset is not r.From.
func (s ActionStore) Apply(ctx context.Context, r *state.Receipts) (applied bool, err error) {
	err = s.run(ctx, "storing receipts", `select dedup_receipts($1::jsonb)`, r, &applied)
	return applied, err
}

const startReplaySQL = `
insert into dedup_replay as r (id, state, rate, background, doc)
select x.doc->>'id', 'running', x.rate, x.background, x.doc from jsonb_to_record($1::jsonb) x(doc jsonb, rate integer, background boolean)
on conflict (id) do update set state = 'running', error = '', rate = excluded.rate, background = excluded.background
where r.state <> 'done' and r.doc->'fingerprint' = excluded.doc->'fingerprint'`

// StartReplay stores a new replay, or marks the unfinished one with that ID and selection
// as running.
func (s ActionStore) StartReplay(ctx context.Context, r *state.Replay, rate int, background bool) error {
	return s.run(ctx, "starting a replay", startReplaySQL, map[string]any{"doc": r, "rate": rate, "background": background})
}

const stopReplaySQL = `
with r as (
    update dedup_replay r set state = x.state, error = x.error
    from jsonb_to_record($1::jsonb) x(id text, state text, error text, actor text, reason text)
    where r.id = x.id and r.state = 'running' returning r.doc, x.*)
insert into dedup_action (actor, kind, place, reason, detail)
select actor, 'replay', doc#>>'{selection,topic}', reason,
       jsonb_strip_nulls(jsonb_build_object('outcome', state, 'id', id, 'selection', doc->'selection', 'error', nullif(error, ''))) from r`

// StopReplay marks a running replay as cancelled or failed, and audits that.
func (s ActionStore) StopReplay(ctx context.Context, id, outcome, why, actor, reason string) error {
	return s.run(ctx, "stopping a replay", stopReplaySQL, map[string]string{"id": id, "state": outcome, "error": why, "actor": actor, "reason": reason})
}

const leaseSQL = `
with taken as (
    insert into dedup_lease as l (name, holder, expires_at)
    select x.name, x.holder, clock_timestamp() + make_interval(secs => x.seconds) from jsonb_to_record($1::jsonb) x(name text, holder uuid, seconds float8)
    on conflict (name) do update set holder = excluded.holder, expires_at = excluded.expires_at
    where l.holder = excluded.holder or l.expires_at <= clock_timestamp() returning 1)
select exists (select from taken)`

// Lease takes or renews a lease. A ttl of 0 releases it.
func (s ActionStore) Lease(ctx context.Context, name string, holder uuid.UUID, ttl time.Duration) (held bool, err error) {
	err = s.run(ctx, "taking a lease", leaseSQL, map[string]any{"name": name, "holder": holder, "seconds": ttl.Seconds()}, &held)
	return held, err
}
