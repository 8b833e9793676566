package query

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

// PartnerSQL is review.PartnerOf for the event d.
var PartnerSQL = `coalesce(` + keysPartnerSQL + `, ` + SenderSQL + `, ` + flowPartnerSQL + `)`

const flowPartnerSQL = `'` + review.FlowPartner + `' || d.flow`

// isPartnerSQL tests the event d against $7. flow/NAME also selects the files whose sender only a header names.
var isPartnerSQL = `(` + PartnerSQL + ` = $7 or d.sent_by is not null and ` + flowPartnerSQL + ` = $7
    and coalesce(` + keysPartnerSQL + `, d.sender, ` + transportSenderSQL + `) is null)`

var keysPartnerSQL = fmt.Sprintf(`nullif(case
    when split_part(d.key, ':', 1) in ('%s') and strpos(d.key, '/') > 0 then substr(split_part(d.key, '/', 1), strpos(d.key, ':') + 1)
    when split_part(d.key, ':', 1) in ('%s') and d.key like '%%/%%/%%' then split_part(d.key, '/', 2) end, '')`,
	strings.Join(review.SchemesWithSender(1), "', '"), strings.Join(review.SchemesWithSender(2), "', '"))

// SenderSQL is the sender of an event d whose key names none. Older releases stored only a file's transport ID.
const SenderSQL = `coalesce(d.sender, d.sent_by, ` + transportSenderSQL + `)`

const transportSenderSQL = `case when starts_with(d.key, 'file:') then substring(d.envelope from '^[^:]*:([^/]+)/') end`

// Release 0.3.0 computed the hash body/1 differently, so against its rows a difference shows no change.
const (
	revisedReason = "hash.body/1"
	revisedAtSQL  = `select m.hashes_revised_at from dedup_meta m where m.one` // by its index: the cost of a disabled scan would spoil the outer plan

	// A row from before the ledger was created has been rebuilt from the outputs, with today's hash.
	createdAtSQL = `select g.tstamp at time zone 'UTC' from dedup_migration g order by g.id limit 1`
)

// reasonSQL is the reason under which the queue shows the event d.
const reasonSQL = `case when d.reason = '` + revisedReason + `' and d.row_first_seen_at <= (` + revisedAtSQL + `)
    and d.row_first_seen_at >= (` + createdAtSQL + `) then '` + ledger.ReasonNotComparable + `'
    else coalesce(d.reason, case d.status when 'DRIFT' then '` + review.Changed + `' end) end`

// ofTenants tests d.scope against a parameter with tenants, where null is all. The second test of a
// single tenant lets PostgreSQL use an index on the scope.
func ofTenants(parameter string) string {
	return strings.ReplaceAll(`($::text[] is null or split_part(d.scope, ':', 1) = any($))
  and (cardinality($) is distinct from 1 or d.scope >= ($)[1] || ':' and d.scope < ($)[1] || ';')`, "$", parameter)
}

// MatchesFilter tests the event d against the first seven parameters, from FilterArgs.
var MatchesFilter = `d.seen_at >= $1 and d.seen_at < $2 and ` + ofTenants("$3") + `
  and ($4::text is null or d.flow = $4) and ($5::text is null or d.status = $5)
  and ($6::text is null or ` + reasonSQL + ` = any(string_to_array($6, ','))) and ($7::text is null or ` + isPartnerSQL + `)`

// ItemArg returns the fields of a filter that only review items have.
func ItemArg(f *review.Filter) []string {
	return []string{f.Key, f.Feed, f.Section, f.Type, strings.Join(review.IDKeys(f.Key), " "), strings.Join(f.OwnID, " "), f.Blocking}
}

// hasKeySQL tests the event d against the key as it was typed, and like review.HasID. No key has a space.
const hasKeySQL = `d.key = $[1] or d.key = any(string_to_array($[5], ' '))
  or starts_with(d.key, 'ce:') and 'hdr:' || split_part(d.key, '/', 2) = any(string_to_array($[5], ' '))
  or exists (select from unnest(string_to_array($[6], ' ')) e, dedup_position p
             where (p.topic_id, p.partition) = (d.origin_topic, d.origin_partition) and starts_with(e, p.topic || '=')
               and d.key ~ substr(e, strpos(e, '=') + 1))`

// IsItem tests the event d against a parameter from ItemArg.
func IsItem(parameter string) string {
	test := `($[1] = '' or ` + hasKeySQL + `) and ($[2] = '' or d.feed = $[2] and ` + feedItemSQL + `)
  and ($[3] = '' or ` + sectionSQL + ` = $[3])
  and ($[4] = '' or lower(` + typeSQL + `) = lower($[4]))
  and ($[7] = '' or ` + blocksTopic("$[7]") + `)`
	return strings.ReplaceAll(test, "$", "("+parameter+"::text[])")
}

// Compiling an aggregate takes longer than running it, and its groups should fit in memory.
const groupingSQL = `select set_config('jit', 'off', true), set_config('work_mem', '32MB', true)`

// filtered runs do in a snapshot, after checking the filter.
func (r *Reader) filtered(ctx context.Context, attempt string, f *review.Filter, do func(context.Context, snapshot) error) error {
	if err := Authorize(f.Tenants, "", f.Flow, f.Partner, f.Reason, f.Key, f.Feed, f.Section, f.Type, f.Blocking); err != nil {
		return err
	}
	return r.read(ctx, r.Timeout, attempt, func(ctx context.Context, s snapshot) error {
		if _, err := s.tx.Exec(ctx, groupingSQL); err != nil {
			return err
		}
		return do(ctx, s)
	})
}

func filterArgs(ctx context.Context, s snapshot, f *review.Filter, since, until time.Time) ([]any, error) {
	names, err := tenantNames(ctx, s, f.Tenants)
	var status *string
	if f.Verdict != 0 {
		status = OrNull(f.Verdict.String())
	}
	return []any{since, until, names, OrNull(f.Flow), status, OrNull(f.Reason), OrNull(f.Partner)}, err
}

var oldestItemSQL = `
select greatest($1, least(min(o.seen_at), $2, (
    select min((r.doc->>'at')::timestamptz) from dedup_decision r where ` + OpenRejection("$3") + `)))
from unnest($3::text[]) t(name),
lateral (select w.seen_at from dedup_waiting w where w.tenant = t.name and w.tenant like '%' order by w.seen_at limit 1) o`

// skipSettledMonths starts the range of filterArgs at its tenants' oldest open item.
func skipSettledMonths(ctx context.Context, s snapshot, f *review.Filter, args []any) error {
	if f.Tenants.AllTenants() {
		return nil
	}
	return s.tx.QueryRow(ctx, oldestItemSQL, args[:3]...).Scan(&args[0])
}

// FilterArgs returns the parameters of MatchesFilter.
func (r *Reader) FilterArgs(ctx context.Context, f *review.Filter) (args []any, err error) {
	err = r.filtered(ctx, "listing tenants", f, func(ctx context.Context, s snapshot) error {
		args, err = filterArgs(ctx, s, f, f.Since, f.Until)
		return err
	})
	return args, err
}

// Cursor: $8 time, $9 scope, $10 tie.
func itemsSQL(q *review.ItemsQuery) string {
	from := Queue("$3") + " d where d.state = 'open'"
	beyond, order := ">", "asc"
	if q.Closed {
		from = "dedup_event d where true"
	}
	if q.Resends {
		from += " and " + HeldAsResend("d")
	}
	if q.Newest {
		beyond, order = "<", "desc"
	}
	sql := sightingColumns + ` as tie
from ` + from + ` and ` + MatchesFilter + ` and ` + IsItem("$12") + `
  and ($8::timestamptz is null or d.seen_at ` + beyond + `= $8 and (d.seen_at, d.scope, ` + tie + `) ` + beyond + ` ($8, $9, $10))
order by d.seen_at ` + order + `, d.scope ` + order + `, ` + tie + ` ` + order + ` limit $11`
	if !q.Closed {
		return sql
	}
	return BothForms(sql) + ` order by seen_at ` + order + `, scope ` + order + `, tie ` + order + ` limit $11`
}

// ReviewItems lists the events that match a filter.
func (r *Reader) ReviewItems(ctx context.Context, q *review.ItemsQuery) (*ledger.RecordEvents, error) {
	g, err := newPager(q.Page, 2, "review", q.Flow, q.Partner, q.Reason+strings.Join(ItemArg(&q.Filter), ""), q.Verdict, q.Newest, q.Closed, q.Resends)
	if err != nil {
		return nil, err
	}
	var back time.Duration
	if q.Closed {
		back = ledger.DefaultSince
	}
	answer := &ledger.RecordEvents{}
	return answer, r.filtered(ctx, "listing review items", &q.Filter, func(ctx context.Context, s snapshot) error {
		g.span(q.Span, s.now, back)
		args, err := filterArgs(ctx, s, &q.Filter, micro(g.Since), micro(g.Till))
		if err == nil && !q.Closed {
			err = skipSettledMonths(ctx, s, &q.Filter, args)
		}
		if err != nil {
			return err
		}
		var at any
		if g.begun {
			at = micro(g.At)
		}
		rows, err := collect(ctx, s, readSeen, itemsSQL(q), append(args, at, g.key(0), g.key(1), g.limit+1, ItemArg(&q.Filter))...)
		if err != nil {
			return err
		}
		rows, answer.Next = cut(g, rows, func(last *seen) string { return g.next(last.SeenAt, last.Scope, last.tie) })
		if answer.Items, err = finishSeen(ctx, s, rows); err != nil {
			return err
		}
		return markRevised(ctx, s, answer.Items)
	})
}

// markRevised gives events the reason that reasonSQL groups them by.
func markRevised(ctx context.Context, s snapshot, events []ledger.RecordEvent) error {
	var created, revised time.Time
	err := s.tx.QueryRow(ctx, `select (`+createdAtSQL+`), (`+revisedAtSQL+`)`).Scan(&created, &revised)
	for i := range events {
		x := &events[i]
		mayHaveOldHash := !x.RowFirstSeenAt.Before(created) && !x.RowFirstSeenAt.After(revised)
		if x.Reason == revisedReason && mayHaveOldHash {
			x.Reason = ledger.ReasonNotComparable
		}
	}
	return err
}

const (
	maxScopeNames = 5000
	scopeNamesSQL = countedScopes + `
select * from (select s.scope from s where s.scope <> '` + ledger.UnreadableScope + `' limit $2) s order by 1`
	topicNamesSQL = `select distinct topic from dedup_position where retired_at is null and not intake order by 1`
)

// Names lists the caller's scopes. Raw topics mix tenants, so they require access to all.
func (r *Reader) Names(ctx context.Context, tenants ledger.Tenants) (*review.Names, error) {
	n := &review.Names{Topics: []string{}}
	return n, r.filtered(ctx, "listing names", &review.Filter{Tenants: tenants}, func(ctx context.Context, s snapshot) error {
		names, err := tenantNames(ctx, s, tenants)
		if err != nil {
			return err
		}
		n.Traffic, err = trafficOf(ctx, s, names)
		if err != nil {
			return err
		}

		n.Scopes, err = collect(ctx, s, pgx.RowTo[string], scopeNamesSQL, names, maxScopeNames)
		if err != nil {
			return err
		}
		n.Tenants, err = writtenTenants(ctx, s, names)
		if err == nil && names == nil {
			n.Topics, err = collect(ctx, s, pgx.RowTo[string], topicNamesSQL)
		}
		return err
	})
}
