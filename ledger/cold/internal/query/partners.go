package query

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

// EventTallies are the counts of review.Tally, for events d.
const EventTallies = `count(*) filter (where d.status = 'SEEN') as resends, count(*) filter (where d.status = 'DRIFT') as drifts,
count(*) filter (where d.status = 'INVALID') as dead_letters, count(*) filter (where d.reason = '` + ledger.ReasonCorrection + `') as versions,
count(*) filter (where d.reason in ('` + ledger.ReasonRepeated + `', '` + ledger.ReasonDropped + `')) as repeats`

// $10: the starts of the periods.
var unsummedPartnersSQL = `
select d.tenant, d.partner, ($10::timestamptz[])[d.period], ` + EventTallies + `
from (` + unsummedEvents(`split_part(d.scope, ':', 1) as tenant, `+PartnerSQL+` as partner, width_bucket(d.seen_at, $10) as period, d.status, d.reason`) + `) d
group by 1, 2, d.period`

// $1: days; $2: whether by hour; $3, $4: time range; $5: tenants, $6: flow, $7: partner, each
// null for any. Only the partners of one page, $8 and $9, need their periods.
const (
	partnerSumsSQL = ` p.hourly = $2
  and ($5::text[] is null or p.tenant = any($5)) and ($6::text is null or p.flow = $6) and ($7::text is null or p.partner = $7)`
	periodsSQL = `unnest($1::timestamptz[]) d (day), generate_series(d.day, d.day + interval '23 hours', case when $2 then interval '1 hour' else '1 day' end) s (start)`
	// A sum of bigints is a numeric, which is slower. These are exact up to 2^53.
	partnerTotalsSQL = `
select p.tenant, p.partner, $3::timestamptz, sum(p.resends::float8)::bigint, sum(p.drifts::float8)::bigint, sum(p.dead_letters::float8)::bigint,
       sum(p.versions::float8)::bigint, sum(p.repeats::float8)::bigint
from ` + periodsSQL + `, lateral (select * from dedup_sum_partner p where (p.day, p.start) = (d.day, s.start) and` + partnerSumsSQL + ` offset 0) p
where s.start >= $3 and s.start < $4 group by 1, 2`
	partnerPeriodsSQL = `
select p.* from ` + periodsSQL + `, unnest($8::text[], $9::text[]) w (tenant, partner), lateral (
    select p.tenant, p.partner, p.start, p.resends, p.drifts, p.dead_letters, p.versions, p.repeats from dedup_sum_partner p
    where (p.day, p.start, p.tenant, p.partner) = (d.day, s.start, w.tenant, w.partner) and` + partnerSumsSQL + ` offset 0) p
where s.start >= $3 and s.start < $4`
)

// partnerSums collects the statistics of one query.
type partnerSums struct {
	q      *review.PartnersQuery
	by     ledger.By
	bounds []time.Time // the start of each period, and the end of the last
	all    map[[2]string]*review.PartnerStats
}

func (p *partnerSums) span() ledger.Span {
	return ledger.Span{Since: p.bounds[0], Until: p.bounds[len(p.bounds)-1]}
}

func (p *partnerSums) of(tenant, partner string) *review.PartnerStats {
	id := [2]string{tenant, partner}
	if p.all[id] == nil {
		p.all[id] = &review.PartnerStats{Tenant: tenant, Partner: partner}
	}
	return p.all[id]
}

// Partners ranks the senders of duplicates and dead letters.
func (r *Reader) Partners(ctx context.Context, q *review.PartnersQuery) (*review.Partners, error) {
	by, err := period(q.By)
	if err != nil {
		return nil, err
	}
	g, err := newPager(q.Page, 0, "partners", q.Flow, q.Partner, by, q.Sort)
	if err != nil {
		return nil, err
	}
	sums, answer := &partnerSums{q: q, by: by, all: map[[2]string]*review.PartnerStats{}}, &review.Partners{}
	err = r.filtered(ctx, "counting by partner", &q.Filter, func(ctx context.Context, s snapshot) (err error) {
		g.whole(q.Span, s.now, by)
		answer.Searched = ledger.Span{Since: micro(g.Since), Until: micro(g.Till)}
		if sums.bounds, err = boundsOf(micro(g.Since), micro(g.Till), by); err != nil {
			return err
		}
		ranked, err := r.rank(ctx, s, sums, g)
		if err != nil {
			return err
		}
		answer.Total = len(ranked.partners)
		from := int(min(max(g.At, 0), int64(answer.Total))) // the cursor holds a rank
		to := min(from+g.limit, answer.Total)
		if to < answer.Total {
			answer.Next = g.next(micro(int64(to)))
			r.rankings.keep(ranked)
		}
		answer.Items = sums.only(ranked.partners[from:to])
		return sums.addSummedPeriods(ctx, s, ranked.summed, answer.Items)
	})
	if err != nil {
		return nil, err
	}
	return answer, nil
}

// rank returns the ranking that the previous page has kept, or else makes it.
func (r *Reader) rank(ctx context.Context, s snapshot, sums *partnerSums, g *pager) (*ranking, error) {
	args, err := filterArgs(ctx, s, &sums.q.Filter, micro(g.Since), micro(g.Till))
	if err != nil {
		return nil, err
	}
	of, err := json.Marshal([]any{g.Of, g.Now, sums.q.Threshold, args}) // args has the tenants that the caller may see
	if err != nil {
		return nil, err
	}
	if kept := r.rankings.take(string(of)); kept != nil {
		return kept, nil
	}

	summed, err := sums.count(ctx, s, args, r.KeepPerKey)
	if err != nil {
		return nil, err
	}
	ranked := &ranking{of: string(of), partners: slices.Collect(maps.Values(sums.all)), summed: summed}
	review.Rank(ranked.partners, sums.q.Sort)
	return ranked, nil
}

// only goes on with copies of one page's partners, and returns them.
func (p *partnerSums) only(page []*review.PartnerStats) (copies []*review.PartnerStats) {
	clear(p.all)
	for _, ranked := range page {
		stats := p.of(ranked.Tenant, ranked.Partner)
		*stats = *ranked
		stats.Periods = slices.Clone(ranked.Periods)
		copies = append(copies, stats)
	}
	return copies
}

func boundsOf(since, until time.Time, by ledger.By) ([]time.Time, error) {
	bounds := []time.Time{since}
	for at := since; at.Before(until); {
		if len(bounds) > review.MaxPeriods {
			return nil, fmt.Errorf("%w: %w", ledger.ErrQuery, review.ErrTooManyPeriods)
		}
		at = following(at, by)
		bounds = append(bounds, at)
	}
	return bounds, nil
}

// count finds the totals of all partners. It returns the parameters of partnerSumsSQL.
func (p *partnerSums) count(ctx context.Context, s snapshot, args []any, keep int) (summed []any, err error) {
	f, span, hourly := &p.q.Filter, p.span(), p.by == ledger.ByHour
	c := unsummed(span)
	if f.Verdict == 0 && f.Reason == "" && !strings.HasPrefix(f.Partner, review.FlowPartner) { // the sums cannot be filtered by these
		if c, err = coverageOf(ctx, s, span, hourly); err != nil {
			return nil, err
		}
	}
	summed = []any{c.days, hourly, span.Since, span.Until, args[2], OrNull(f.Flow), OrNull(f.Partner)}
	// The planner overestimates the groups, and would sort the rows instead of hashing them.
	if _, err := s.tx.Exec(ctx, `select set_config('enable_sort', 'off', true)`); err != nil {
		return nil, err
	}
	err = p.tallies(ctx, s, func(stats *review.PartnerStats, _ time.Time, t review.Tally) { stats.AddTotal(t) }, partnerTotalsSQL, summed...)
	if err == nil {
		err = p.tallies(ctx, s, (*review.PartnerStats).Add, unsummedPartnersSQL, append(args, c.since, c.till, p.bounds)...)
	}
	if err == nil {
		err = p.addLoops(ctx, s, args, keep)
	}
	return summed, err
}

func (p *partnerSums) addSummedPeriods(ctx context.Context, s snapshot, summed []any, page []*review.PartnerStats) error {
	tenants, partners := make([]string, len(page)), make([]string, len(page))
	for i, stats := range page {
		tenants[i], partners[i] = stats.Tenant, stats.Partner
	}
	return p.tallies(ctx, s, (*review.PartnerStats).AddPeriod, partnerPeriodsSQL, append(summed, tenants, partners)...)
}

// tallies passes each row of a query to add, with the start of its period.
func (p *partnerSums) tallies(ctx context.Context, s snapshot, add func(*review.PartnerStats, time.Time, review.Tally), sql string, args ...any) error {
	rows, err := s.tx.Query(ctx, sql, args...)
	if err != nil {
		return err
	}
	var tenant, partner string
	var at time.Time
	var t review.Tally
	_, err = pgx.ForEachRow(rows, []any{&tenant, &partner, &at, &t.Resends, &t.Drifts, &t.DeadLetters, &t.Versions, &t.Repeats}, func() error {
		add(p.of(tenant, partner), start(at.UTC(), p.by), t)
		return nil
	})
	return err
}
