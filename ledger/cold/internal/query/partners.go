package query

import (
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"dedupledger/internal/review"
	"dedupledger/ledger"
)

// An event becomes four bytes: a hash of its row's key, its period and, in two bits, its verdict.
// Grouping by period and by key instead takes twice as long, with about as many groups as events.
const (
	keyHashSQL = `(hashtext(coalesce(d.row_key, d.key, '')) << 13)`
	periodMask = 1<<13 - 1 // holds 4 * review.MaxPeriods
)

// $8: the starts of the periods.
var partnersSQL = `
select split_part(d.scope, ':', 1), ` + partnerSQL + `,
       string_agg(int4send(` + keyHashSQL + ` | (4 * width_bucket(d.seen_at, $8::timestamptz[]) + case d.status when 'SEEN' then 0 when 'DRIFT' then 1 else 2 end)), '')
from dedup_sighting d where ` + MatchesFilter + ` group by 1, 2`

// partnerSums collects the statistics of one query.
type partnerSums struct {
	q        *review.PartnersQuery
	bounds   []time.Time // the start of each period, and the end of the last
	all      map[[2]string]*review.PartnerStats
	least    int64   // stored duplicates that make a key a candidate for a loop
	frequent []int32 // hashes that one partner has that often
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
	sums := &partnerSums{q: q, least: max(1, min(q.Threshold, int64(r.KeepPerKey))), all: map[[2]string]*review.PartnerStats{}}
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
	// The planner overestimates the groups, and would sort the events instead of hashing them.
	if _, err := s.tx.Exec(ctx, `select set_config('enable_sort', 'off', true)`); err != nil {
		return err
	}
	counts := make([][4]int64, len(p.bounds))
	_, err := collect(ctx, s, func(r pgx.CollectableRow) (none struct{}, err error) {
		var tenant, partner string
		var events pgtype.DriverBytes
		if err = r.Scan(&tenant, &partner, &events); err == nil {
			p.addPartner(p.of(tenant, partner), events, counts)
		}
		return none, err
	}, partnersSQL, append(args, p.bounds)...)
	return err
}

// addPartner decodes a row of partnersSQL. counts is scratch space, by period and verdict.
func (p *partnerSums) addPartner(stats *review.PartnerStats, events []byte, counts [][4]int64) {
	clear(counts)
	mayLoop, keys := int64(len(events)/4) >= p.least, map[uint32]int64{}
	for event := range slices.Chunk(events, 4) {
		n := binary.BigEndian.Uint32(event)
		counts[(n&periodMask)/4][n%4]++
		if hash := n &^ periodMask; mayLoop {
			if keys[hash]++; keys[hash] == p.least {
				p.frequent = append(p.frequent, int32(hash)) //nolint:gosec // the bits of PostgreSQL's integer
			}
		}
	}
	for i, n := range counts[1:] { // width_bucket counts from 1
		if n != [4]int64{} {
			stats.Add(p.bounds[i], review.Tally{Resends: n[0], Drifts: n[1], DeadLetters: n[2]})
		}
	}
}
