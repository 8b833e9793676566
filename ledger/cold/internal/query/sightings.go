package query

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// An observed copy is stored as closed, but never had a review item.
const shownState = `case when d.delivered_as is distinct from 'observed' then d.state end`

const sightingColumns = `
select d.seen_at, d.scope, coalesce(d.key, ''), d.flow, d.status, coalesce(` + shownState + `, ''), coalesce(d.action, 0), coalesce(d.reason, ''), d.payload_sha256,
       coalesce(d.source_service, ''), case when d.row_first_seen_at is not null then coalesce(d.row_key, d.key, '') else '' end,
       d.row_first_seen_at, coalesce(d.matched, ''), d.record_time, coalesce(d.aliases, ''), coalesce(d.delivered_as, ''),
       coalesce(` + SenderSQL + `, ''), coalesce(d.envelope, ''), coalesce(d.source_name, ''), coalesce(d.accounts_hash, ''),
       d.canonical_sha256, coalesce(d.document_kind, ''), coalesce(d.feed, ''), ` + originColumns + `, ` + tie

// seen is an event with its tie-breaker.
type seen struct {
	ledger.RecordEvent
	tie string
}

func readSeen(r pgx.CollectableRow) (seen, error) { return scanSeen(r) }

// scanSeen reads sightingColumns, and then more.
func scanSeen(r pgx.CollectableRow, more ...any) (s seen, err error) {
	var o originRead
	var status string
	var payload, canonical []byte
	var first, stamped *time.Time
	err = r.Scan(slices.Concat([]any{
		&s.SeenAt, &s.Scope, &s.Key, &s.Flow, &status, &s.State, &s.Action, &s.Reason, &payload,
		&s.SourceService, &s.RowKey, &first, &s.Matched, &stamped, &s.Aliases, &s.DeliveredAs, &s.Sender,
		&s.Envelope, &s.SourceName, &s.Accounts, &canonical, &s.Kind, &s.Feed,
	}, o.into(), []any{&s.tie}, more)...)
	if err != nil {
		return s, fmt.Errorf("reading a sighting: %w", err)
	}
	s.SeenAt, s.Verdict, s.Origin = s.SeenAt.UTC(), verdictOf(status), o.origin()
	s.RowFirstSeenAt, s.RecordTime = orZero(first), orZero(stamped)
	copy(s.PayloadSHA256[:], payload)
	copy(s.CanonicalSHA256[:], canonical)
	return s, nil
}

func verdictOf(status string) ledger.Verdict {
	for _, v := range []ledger.Verdict{ledger.New, ledger.Seen, ledger.Drift, ledger.Invalid} {
		if v.String() == status {
			return v
		}
	}
	return 0
}

// $1, $2: from and to; $3: scope, $4: flow, $5: status, $6: state, $7: reason, each
// null for any. The cursor: $8 the time, $9 scope, $10 tie.
const sightingsWhere = `d.seen_at >= $1 and d.seen_at < $2
  and ($3::text is null or ` + inScope3 + `) and ($4::text is null or d.flow = $4) and ($5::text is null or d.status = $5)
  and ($6::text is null or d.state = $6 and d.delivered_as is distinct from 'observed') and ($7::text is null or d.reason = $7)
  and ($8::timestamptz is null or d.seen_at < $8 or d.seen_at = $8 and (d.scope, ` + tie + `) > ($9, $10))`

const sightingsOrder = `
order by d.seen_at desc, d.scope, ` + tie + ` limit $11`

// newestOf returns a page of the events d in from, which reads dedup_event.
func newestOf(from string) string {
	return BothForms(sightingColumns+` as tie from `+from+sightingsOrder) + `
order by seen_at desc, scope, tie limit $11`
}

// Of all tenants ($12 is null then).
var sightingsSQL = newestOf(`dedup_event d where $12::text[] is null and ` + sightingsWhere)

// Open events have a partial index.
var openSightingsSQL = sightingColumns + `
from ` + Queue("$12") + ` d where d.state = 'open' and ($12::text[] is null or split_part(d.scope, ':', 1) = any($12)) and ` + sightingsWhere + sightingsOrder

// Of one tenant. The planner sees its name, so it takes the index on scope and key for a quiet
// tenant, and the one on the time for a busy one.
var tenantSightingsSQL = newestOf(`dedup_event d where d.scope >= ($12::text[])[1] || ':' and d.scope < $12[1] || ';' and ` + sightingsWhere)

// Of several tenants.
var tenantsSightingsSQL = newestOf(`unnest($12::text[]) t cross join lateral (
    select d.* from dedup_event d where d.scope >= t || ':' and d.scope < t || ';' and ` + sightingsWhere + sightingsOrder + `) d`)

// RecordEvents lists duplicate and invalid events.
func (r *Reader) RecordEvents(ctx context.Context, q *ledger.RecordEventsQuery) (*ledger.RecordEvents, error) {
	if err := Authorize(q.Tenants, q.Scope, q.Flow, q.State, q.Reason, q.Key, q.Prefix); err != nil {
		return nil, err
	}
	id, timeout := "sightings", r.Timeout
	message, given := messageOf(q)
	if given > 1 {
		return nil, errCriteria
	} else if given == 1 {
		id, timeout = messageID(message), r.timeLeft(ctx)
	}
	g, err := newPager(q.Page, 2, id, q.Scope, q.Flow, q.Verdict, q.State, q.Reason)
	if err != nil {
		return nil, err
	}
	answer := &ledger.RecordEvents{}
	err = r.read(ctx, timeout, "listing sightings", func(ctx context.Context, s snapshot) (err error) {
		var rows []seen
		if given == 1 {
			rows, err = copyRows(ctx, s, q, message, g)
		} else {
			g.span(q.Span, s.now, ledger.DefaultSince)
			rows, err = sightingRows(ctx, s, q, g)
		}
		if err != nil {
			return err
		}
		rows, answer.Next = cut(g, rows, func(last *seen) string { return g.next(last.SeenAt, last.Scope, last.tie) })
		answer.Searched = g.searched()
		answer.Items, err = finishSeen(ctx, s, rows)
		return err
	})
	if err != nil {
		return nil, err
	}
	return answer, nil
}

func sightingRows(ctx context.Context, s snapshot, q *ledger.RecordEventsQuery, g *pager) ([]seen, error) {
	names, err := tenantNames(ctx, s, q.Tenants)
	if err != nil {
		return nil, err
	}
	sql := sightingsSQL
	switch {
	case q.State == stateOpen:
		sql = openSightingsSQL
	case q.Scope != "":
		sql, names = tenantSightingsSQL, []string{ledger.Tenant(q.Scope)}
	case len(names) == 1:
		sql = tenantSightingsSQL
	case names != nil:
		sql = tenantsSightingsSQL
	}
	return collect(ctx, s, readSeen, sql, append(sightingArgs(q, g), names)...)
}

// sightingArgs returns $1 to $11.
func sightingArgs(q *ledger.RecordEventsQuery, g *pager) []any {
	till := g.Till
	var at any
	if g.begun {
		till, at = min(till, g.At+1), micro(g.At)
	}
	var status *string
	if q.Verdict != 0 {
		status = OrNull(q.Verdict.String())
	}
	return []any{
		micro(g.Since), micro(till), OrNull(q.Scope), OrNull(q.Flow), status, OrNull(q.State), OrNull(q.Reason), at, g.key(0), g.key(1), g.limit + 1,
	}
}

// stateOpen marks an event that awaits review.
const stateOpen = "open"

// finishSeen gives sightings the names of their topics.
func finishSeen(ctx context.Context, q snapshot, rows []seen) ([]ledger.RecordEvent, error) {
	origins := make([]ledger.Origin, len(rows))
	for i := range rows {
		origins[i] = rows[i].Origin
	}
	s, err := sourcesOf(ctx, q, origins)
	if err != nil {
		return nil, err
	}
	all := make([]ledger.RecordEvent, len(rows))
	events := make([]*ledger.RecordEvent, len(rows))
	for i := range rows {
		all[i], events[i] = rows[i].RecordEvent, &all[i]
		all[i].NameReused = s.nameReused(&all[i].Origin)
	}
	return all, s.describe(ctx, q, events)
}

// describe adds the topic names to events, and whether they reached clean.
func (s sources) describe(ctx context.Context, q snapshot, events []*ledger.RecordEvent) error {
	for _, x := range events {
		if x.Topic = s.names[x.Origin.Topic]; ledger.IsCorrection(x.Verdict, x.Reason) || x.DeliveredAs == ledger.DeliveredObserved {
			x.Forwarded = s.forwarded(&x.Origin, "")
		}
	}
	if err := markResent(ctx, q, events); err != nil {
		return err
	}
	if err := markEqualFiles(ctx, q, events); err != nil {
		return err
	}
	return markRejected(ctx, q, nil, events)
}
