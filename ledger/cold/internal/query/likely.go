package query

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

const (
	// latestPages hold about 500,000 rows. Unlike a sequential scan, a page range goes
	// through the shared buffers, so a larger one would evict what registration needs.
	latestPages = 16_384
	// largeMonth is the size, in latestPages, above which a month's scan may time out.
	largeMonth = 3
)

// $1: digests; $2, $3: time range.
const wholeKeysSQL = `
select to_char(d.first_seen_at, 'YYYY-MM'), array_agg(distinct x.h)
from unnest($1::bigint[]) x(h) cross join lateral (select d.first_seen_at from dedup_ledger d
    where d.h = x.h and d.first_seen_at >= $2 and d.first_seen_at < $3 offset 0) d
group by 1`

// The rows with the digests $17, and the others in the pages from $18 to before $19.
const likelySQL = rowColumns + `
from (select d.* from unnest($17::bigint[]) x(h) cross join lateral (select d.* from dedup_ledger d
          where d.h = x.h and d.first_seen_at >= $4 and d.first_seen_at < $5 offset 0) d
      union all
      (select d.* from dedup_ledger d
       where d.ctid >= $18::text::tid and d.ctid < $19::text::tid and d.first_seen_at >= $4 and d.first_seen_at < $5
         and d.h <> all(coalesce($17, '{}'))` + matches + ` offset 0)) d` + scannedWhere

// Whether most rows in the pages from $3 to before $4 are from $2 or later. $1: the month.
const pagesAreLaterSQL = `
select 2 * count(*) filter (where d.first_seen_at >= $2) > count(*) from dedup_ledger d
where d.first_seen_at >= $1 and d.first_seen_at < $1 + interval '1 month' and d.ctid >= $3::text::tid and d.ctid < $4::text::tid`

// findWholeKeys probes all months before the scans, so that little is left to do after the deadline.
func (p *prefixed) findWholeKeys(ctx context.Context, s snapshot) error {
	digests, _ := probes(p.scopes, p.q.Pattern.Keys)
	rows, err := s.tx.Query(ctx, wholeKeysSQL, digests, micro(p.g.Since), micro(p.g.Till))
	if err != nil {
		return err
	}
	var name string
	var hits []int64
	p.wholeKeys = map[string][]int64{}
	_, err = pgx.ForEachRow(rows, []any{&name, &hits}, func() error {
		p.wholeKeys[name], hits = hits, nil
		return nil
	})
	return err
}

// readLikely finds the matches that do not need the whole scan: the pattern's whole keys
// and, in a large month, those among the latest rows of the time range.
func (p *prefixed) readLikely(ctx context.Context, m month) error {
	digests, pages := p.wholeKeys[m.name], p.r.latestPages()
	large := m.pages > largeMonth*pages || p.budget != nil && m.pages > pages
	if large && time.Now().Before(p.end) && p.mayScan(ctx, pages) {
		end, err := p.endPage(ctx, m)
		if err == nil {
			err = p.query(ctx, m, time.Until(p.end), likelySQL, digests, pageStart(max(end-pages, 0)), pageStart(end))
		}
		if !errors.Is(err, ledger.ErrTimeout) {
			return err
		}
	}
	if len(digests) == 0 {
		return nil
	}
	return p.query(ctx, m, p.r.Timeout, likelySQL, digests, pageStart(0), pageStart(0))
}

// endPage estimates by bisection where the searched part of a month ends. Rows are stored
// roughly in time order; imports and updates are the exceptions.
func (p *prefixed) endPage(ctx context.Context, m month) (int64, error) {
	const sample = 4 // pages
	low, high := int64(0), m.pages
	err := p.r.read(ctx, time.Until(p.end), prefixAttempt, func(ctx context.Context, s snapshot) error {
		for low < high {
			middle, past := (low+high)/2, false
			err := s.tx.QueryRow(ctx, pagesAreLaterSQL, start(m.from, ledger.ByMonth), m.to, pageStart(middle), pageStart(middle+sample)).Scan(&past)
			switch {
			case err != nil:
				return err
			case past:
				high = middle
			default:
				low = middle + 1
			}
		}
		return nil
	})
	return min(high+sample, m.pages), err
}
