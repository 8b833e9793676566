package cold

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5/pgxpool"

	"dedupledger/internal/core/review"
	"dedupledger/ledger"
	"dedupledger/ledger/cold/internal/query"
)

// ReviewStore serves the review queue and the partner report.
type ReviewStore struct{ Ledger *Ledger }

// Items lists the events that match a filter.
func (s ReviewStore) Items(ctx context.Context, q *review.ItemsQuery) (*ledger.RecordEvents, error) {
	return s.Ledger.search.ReviewItems(ctx, q)
}

// Counts counts the open items that match, and with groups also by partner and reason.
func (s ReviewStore) Counts(ctx context.Context, f *review.Filter, groups bool) (*review.Counts, error) {
	return s.Ledger.search.ReviewCounts(ctx, f, groups)
}

// Substitute returns the newest equal copy of the item at a raw address, or the zero value.
func (s ReviewStore) Substitute(ctx context.Context, tenants ledger.Tenants, at *ledger.RecordAddress) (review.Substitute, error) {
	return s.Ledger.search.Substitute(ctx, tenants, at)
}

// Partners ranks the senders of duplicates and dead letters.
func (s ReviewStore) Partners(ctx context.Context, q *review.PartnersQuery) (*review.Partners, error) {
	return s.Ledger.search.Partners(ctx, q)
}

// Names lists the caller's scopes and the raw topics.
func (s ReviewStore) Names(ctx context.Context, tenants ledger.Tenants) (*review.Names, error) {
	return s.Ledger.search.Names(ctx, tenants)
}

// FlowTopics returns, by tenant:flow, the raw topics on which it has had a message. scopes is nil for all.
func (s ReviewStore) FlowTopics(ctx context.Context, tenants ledger.Tenants, scopes []string) (map[string][]string, error) {
	return s.Ledger.search.FlowTopics(ctx, tenants, scopes)
}

// The origin of the event d, as dedup_dismiss audits it.
const auditedOriginSQL = `case when d.origin_gate = 1 then format('kafka:%s/%s/%s/%s', d.origin_topic, d.origin_partition, d.origin_epoch, d.origin_offset)
    else format('api:%s/%s', d.origin_client, d.origin_attempt) end`

// The audit event of d. It is looked up in an object, because the planner makes a join of a
// thousand items with their events a nested loop, which takes seconds.
const actionOfSQL = `((select by_item from ids) ->> concat_ws(' ', d.scope, d.key, ` + auditedOriginSQL + `))::bigint`

// Dismissing another document loses it, so a filter must name that reason.
const sparedSQL = `($6::text is null and d.reason is not distinct from '` + ledger.ReasonOtherDocument + `')`

// dismissedSQL tests the event d against the filter of a dismissal.
var dismissedSQL = query.MatchesFilter + ` and ` + query.IsItem("$11")

// One statement, so that no lock waits on the client. Each item gets its own audit event, which
// its key's history shows. $8: limit; $9, $10: actor and reason; $12: origins, null for any.
var dismissMatchingSQL = `
with x as materialized (
    select d.seen_at, d.scope, d.key, d.status, d.origin_topic, d.origin_partition, d.origin_offset, ` + auditedOriginSQL + ` as origin
    from dedup_sighting d where d.state = 'open' and ` + dismissedSQL + ` and not ` + sparedSQL + ` and not ` + query.Queued + `
      and ($12::text[] is null or ` + auditedOriginSQL + ` = any($12))
    order by d.seen_at limit $8 for no key update),
named as materialized (select p.topic_id, p.partition, p.topic, ` + query.NamedFrom + ` as from_offset from dedup_position p),
a as (
    insert into dedup_action (actor, kind, scope, key, place, reason, detail)
    select $9, 'dismiss', x.scope, x.key,
           case when x.origin like 'api:%' then x.origin
                else concat_ws('/', case when x.origin_offset >= n.from_offset then n.topic::text else x.origin_topic::text end, x.origin_partition, x.origin_offset) end,
           $10, jsonb_build_object('what', case x.status when 'INVALID' then 'dead_letter' else 'drift' end, 'origin', x.origin)
    from x left join named n on n.topic_id = x.origin_topic and n.partition = x.origin_partition
    returning id, concat_ws(' ', scope, key, detail->>'origin') as item),
ids as materialized (select jsonb_object_agg(item, id) as by_item from a),
closed as (
    update dedup_sighting d set state = 'dismissed', action = ` + actionOfSQL + `
    where d.state = 'open' and ` + dismissedSQL + ` and d.seen_at between (select min(seen_at) from x) and (select max(seen_at) from x)
      and ` + actionOfSQL + ` is not null
    returning 1)
select (select count(*) from closed), t.more, rest.queued, rest.spared
from (select count(*) = $8 as more from x) t, lateral (
    select count(*) filter (where not ` + sparedSQL + ` and ` + query.Queued + `) as queued, count(*) filter (where ` + sparedSQL + `) as spared
    from dedup_sighting d where not t.more and d.state = 'open' and ` + dismissedSQL + `) rest`

// The same for the items of rejected deliveries.
var dismissRejectionsSQL = `
select count(*) filter (where done.state = 'dismissed'), count(*) filter (where done.state = 'queued')
from (select r.id, r.doc->>'place' as place from dedup_decision r, dedup_rejection_item(r) d
      where ` + query.OpenRejection("$3") + ` and ` + dismissedSQL + `
      order by ` + query.Queued + `, r.id limit $8) x,
     dedup_dismiss_rejection(x.id, false, $9, $10, x.place) done`

// Dismiss closes up to review.MaxDismissed of the open items that match, except those that
// are about to be sent, and other documents unless the filter names their reason.
func (s ReviewStore) Dismiss(ctx context.Context, d *review.Dismissal) (*review.Dismissed, error) {
	if d.Actor == "" || d.Why == "" || d.Filter.Until.IsZero() || query.CheckText(d.Actor, d.Why) != nil {
		return nil, fmt.Errorf("%w: an actor, a reason and an end time are required", ledger.ErrQuery)
	}
	l := s.Ledger
	args, err := l.primary.FilterArgs(ctx, &d.Filter)
	if err != nil {
		return nil, err
	}
	done := &review.Dismissed{}
	err = l.send(ctx, func(sent context.Context, conn *pgxpool.Conn) error {
		err := conn.QueryRow(sent, dismissMatchingSQL, append(args, review.MaxDismissed, d.Actor, d.Why, query.ItemArg(&d.Filter), d.Origins)...).Scan(&done.Count, &done.More, &done.Queued, &done.OtherDocuments)
		if err != nil || done.More || d.Origins != nil {
			return err
		}

		var dismissed, queued int64
		err = conn.QueryRow(sent, dismissRejectionsSQL, append(args, review.MaxDismissed-done.Count, d.Actor, d.Why, query.ItemArg(&d.Filter))...).Scan(&dismissed, &queued)
		done.Count += dismissed
		done.Queued += queued
		if done.Count == review.MaxDismissed {
			*done = review.Dismissed{Count: done.Count, More: true}
		}
		return err
	})
	if err != nil {
		return nil, l.failed(ctx, "dismissing by filter", err)
	}
	return done, nil
}
