package query

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

const auditColumns = `
select d.id, d.at, d.actor, d.kind, coalesce(d.scope, ''), coalesce(d.key, ''), coalesce(d.place, ''), d.reason, d.detail::text
from dedup_action d `

func readAuditEvent(r pgx.CollectableRow) (a ledger.AuditEvent, err error) {
	var detail string
	if err := r.Scan(&a.ID, &a.At, &a.Actor, &a.Kind, &a.Scope, &a.Key, &a.Target, &a.Reason, &detail); err != nil {
		return a, fmt.Errorf("reading an audit event: %w", err)
	}
	a.At, a.Detail = a.At.UTC(), []byte(detail)
	return a, nil
}

// A replay has no scope, but its selection may name one tenant.
const auditedTenant = `coalesce(split_part(d.scope, ':', 1), case when d.kind = 'replay' then d.detail#>>'{selection,tenant}' end)`

// concernsTenants tests the event d against $1, which is null for all tenants. A replay of several tenants
// concerns those whose records it has sent. Any other event without a tenant matches only null.
const concernsTenants = `($1::text[] is null or ` + auditedTenant + ` = any($1) or d.kind = 'replay' and exists (
    select from unnest($1::text[]) t, dedup_handled h
    where h.scope >= t || ':' and h.scope < t || ';' and h.kind = 'replay' and starts_with(h.receipt, (d.detail->>'id') || '/')))`

const auditEventsSQL = auditColumns + `
where ` + concernsTenants + ` and d.at >= $2 and d.at < $3
  and ($4::text is null or d.actor = $4) and ($5::text is null or d.kind = $5) and ($6::bigint = 0 or d.id < $6)
  and d.kind <> all(string_to_array($8::text, ','))
order by d.id desc limit $7`

// Actions lists audit events.
func (r *Reader) Actions(ctx context.Context, q *ledger.ActionsQuery) (*ledger.AuditEvents, error) {
	if err := Authorize(q.Tenants, "", q.Actor, q.Kind, q.Except); err != nil {
		return nil, err
	}
	g, err := newPager(q.Page, 0, "actions"+q.Except, q.Actor, q.Kind)
	if err != nil {
		return nil, err
	}
	answer := &ledger.AuditEvents{}
	err = r.read(ctx, r.Timeout, "listing actions", func(ctx context.Context, s snapshot) error {
		g.span(q.Span, s.now, 0)
		names, err := tenantNames(ctx, s, q.Tenants)
		if err != nil {
			return err
		}
		answer.Items, err = collect(ctx, s, readAuditEvent, auditEventsSQL, names, micro(g.Since), micro(g.Till), OrNull(q.Actor), OrNull(q.Kind), g.At, g.limit+1, q.Except)
		answer.Items, answer.Next = cut(g, answer.Items, func(last *ledger.AuditEvent) string { return g.next(micro(last.ID)) })
		return err
	})
	if err != nil {
		return nil, err
	}
	return answer, nil
}

const auditEventSQL = auditColumns + `where d.id = $2 and ` + concernsTenants

// Action returns one audit event.
func (r *Reader) Action(ctx context.Context, tenants ledger.Tenants, id int64) (*ledger.AuditEvent, error) {
	if err := Authorize(tenants, ""); err != nil {
		return nil, err
	}
	var act ledger.AuditEvent
	err := r.read(ctx, r.Timeout, "looking up an audit event", func(ctx context.Context, s snapshot) error {
		names, err := tenantNames(ctx, s, tenants)
		if err != nil {
			return err
		}
		all, err := collect(ctx, s, readAuditEvent, auditEventSQL, names, id)
		if err == nil && len(all) == 0 {
			err = ledger.ErrNotFound
		}
		if err == nil {
			act = all[0]
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return &act, nil
}
