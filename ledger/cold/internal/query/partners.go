package query

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/internal/review"
	"dedupledger/ledger"
)

// $8: the starts of the periods. Each partner gets one array, with four numbers per period,
// because thousands of partners times their periods would be too many rows.
var partnersSQL = `
select x.tenant, x.partner, array_agg(array[x.period, x.resends, x.drifts, x.dead])
from (select split_part(d.scope, ':', 1) as tenant, ` + partnerSQL + ` as partner, width_bucket(d.seen_at, $8::timestamptz[]) as period,
             count(*) filter (where d.status = 'SEEN') as resends, count(*) filter (where d.status = 'DRIFT') as drifts,
             count(*) filter (where d.status = 'INVALID') as dead
      from dedup_sighting d where ` + MatchesFilter + ` group by 1, 2, 3) x
group by 1, 2`

// partnerSums collects the statistics of one query.
type partnerSums struct {
	q      *review.PartnersQuery
	bounds []time.Time // the start of each period, and the end of the last
	all    map[[2]string]*review.PartnerStats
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
	sums := &partnerSums{q: q, all: map[[2]string]*review.PartnerStats{}}
	err = r.filtered(ctx, "counting by partner", &q.Filter, func(ctx context.Context, s snapshot) (err error) {
		g.whole(q.Span, s.now, by)
		if sums.bounds, err = boundsOf(micro(g.Since), micro(g.Till), by); err != nil {
			return err
		}
		args, err := filterArgs(ctx, s, &q.Filter, micro(g.Since), micro(g.Till))
		if err == nil {
			err = sums.addEvents(ctx, s, args)
		}
		if err == nil {
			err = sums.addLoops(ctx, s, args, r.KeepPerKey)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	ranked := slices.Collect(maps.Values(sums.all))
	review.Rank(ranked, q.Sort)
	from := int(min(max(g.At, 0), int64(len(ranked)))) // the cursor holds a rank
	to := min(from+g.limit, len(ranked))
	answer := &review.Partners{Items: ranked[from:to], Total: len(ranked), Searched: ledger.Span{Since: micro(g.Since), Until: micro(g.Till)}}
	if to < len(ranked) {
		answer.Next = g.next(micro(int64(to)))
	}
	return answer, nil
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

func (p *partnerSums) addEvents(ctx context.Context, s snapshot, args []any) error {
	var counts pgtype.FlatArray[int64]
	_, err := collect(ctx, s, func(r pgx.CollectableRow) (none struct{}, err error) {
		var tenant, partner string
		if err := r.Scan(&tenant, &partner, &counts); err != nil {
			return none, err
		}
		stats := p.of(tenant, partner)
		for n := range slices.Chunk(counts, 4) {
			stats.Add(p.bounds[n[0]-1], review.Tally{Resends: n[1], Drifts: n[2], DeadLetters: n[3]})
		}
		return none, nil
	}, partnersSQL, append(args, p.bounds)...)
	return err
}
