package query

import (
	"cmp"
	"context"
	"fmt"

	"dedupledger/ledger"
)

// Parameters as in hoursSQL; $6 limits the scopes. The first grouping shrinks the input
// before the verdicts become columns.
const totalsSQL = `
with recursive s(scope) as (
    (select d.scope from dedup_hour d order by d.scope limit 1)
    union all
    select (select d.scope from dedup_hour d where d.scope > s.scope order by d.scope limit 1) from s where s.scope is not null),
x as (
    select date_trunc($3, max(d.hour), 'UTC') as at, coalesce(d.scope, '') as scope, d.status, sum(d.count) as count, sum(d.bytes) as bytes
    from s cross join lateral (select * from dedup_hour d where d.scope = s.scope and d.hour >= $4 and d.hour < $5 offset 0) d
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
		answer.Items, err = collect(ctx, s, readHour, totalsSQL, names, OrNull(q.Flow), string(by), micro(g.Since), micro(g.Till), ledger.MaxPage)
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
