package query

import (
	"cmp"
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// FreshDay is true if the row d of dedup_day may replace the hourly counts, which recovery
// and redelivery can still change.
const FreshDay = `d.summed_at > now() - interval '2 hours'`

const summedDaysSQL = `select distinct d.day, d.day + interval '24 hours' from dedup_day d where d.day >= $1 and d.day < $2 and ` + FreshDay + ` order by 1`

// $1 to $3 as in hoursSQL; $4, $5: the ranges to read from dedup_hour; $6 limits the scopes;
// $7, $8: the range to read from dedup_day. The first grouping shrinks the input before the
// verdicts become columns.
const totalsSQL = CountedScopes + `,
x as (
    select date_trunc($3, max(d.hour), 'UTC') as at, coalesce(d.scope, '') as scope, d.status, sum(d.count) as count, sum(d.bytes) as bytes
    from s cross join lateral (
        select d.hour, d.scope, d.status, d.count, d.bytes from unnest($4::timestamptz[], $5::timestamptz[]) r(since, till)
        cross join lateral (select * from dedup_hour d where d.scope = s.scope and d.hour >= r.since and d.hour < r.till offset 0) d
        union all
        select d.day, d.scope, d.status, d.count, d.bytes from dedup_day d
        where $3 <> 'hour' and d.scope = s.scope and d.day >= $7 and d.day < $8 and ` + FreshDay + ` offset 0) d
    where ($1::text[] is null or split_part(s.scope, ':', 1) = any($1)) and ($2::text is null or split_part(s.scope, ':', 2) = $2)
    group by grouping sets ((d.hour, d.status), (d.scope, d.status)))
(select x.at, x.scope, ` + talliesSQL + ` from x where x.scope = '' group by x.at, x.scope order by x.at)
union all
(select max(x.at), x.scope, ` + talliesSQL + ` from x where x.scope <> '' group by x.scope order by sum(x.count) desc, x.scope limit $6)`

// Totals returns verdict counts per period, with an empty scope, and per scope.
func (r *Reader) Totals(ctx context.Context, q *ledger.HoursQuery) (*ledger.Hours, error) {
	if err := Authorize(q.Tenants, "", q.Flow); err != nil {
		return nil, err
	}
	by, err := period(q.By)
	if err != nil {
		return nil, err
	}
	answer := &ledger.Hours{}
	err = r.read(ctx, r.Timeout, "summing hourly counts", func(ctx context.Context, s snapshot) error {
		var g pager
		g.whole(q.Span, s.now, by)
		answer.Searched = ledger.Span{Since: micro(g.Since), Until: micro(g.Till)}
		names, err := tenantNames(ctx, s, q.Tenants)
		if err != nil {
			return err
		}
		var days []ledger.Span
		if by != ledger.ByHour {
			if days, err = collect(ctx, s, pgx.RowToStructByPos[ledger.Span], summedDaysSQL, micro(g.Since), micro(g.Till)); err != nil {
				return err
			}
		}
		since, till := without(answer.Searched, days)
		answer.Items, err = collect(ctx, s, readHour, totalsSQL, names, OrNull(q.Flow), string(by), since, till, ledger.MaxPage, micro(g.Since), micro(g.Till))
		return err
	})
	if err != nil {
		return nil, err
	}
	return answer, nil
}

func period(by ledger.By) (ledger.By, error) {
	switch by {
	case "", ledger.ByHour, ledger.ByDay, ledger.ByMonth:
		return cmp.Or(by, ledger.ByHour), nil
	}
	return "", fmt.Errorf("%w: counts can be grouped only by hour, day or month", ledger.ErrQuery)
}
