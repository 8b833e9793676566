package query

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// Finds candidates by their stored events. $1, $2: time range; $3: scope, null is any; $4:
// minimum duplicates; $5: cap on stored events. Cursor: $6 time, $7 scope, $8 key. $9:
// tenants, null is all.
const loopsSQL = `
select s.scope, s.key, s.first, coalesce((
           select d.source_service from dedup_sighting d
           where d.seen_at >= $1 and d.seen_at < $2 and d.seen_at = s.last and d.scope = s.scope and coalesce(d.row_key, d.key) = s.key limit 1), ''),
       coalesce(s.received, interval '0')
from (select d.scope, coalesce(d.row_key, d.key) as key, d.row_first_seen_at as first, count(*) as n, max(d.seen_at) as last,
             (max(d.record_time) - min(d.record_time)) / nullif(count(d.record_time) - 1, 0) as received
      from dedup_sighting d
      where d.status in ('SEEN', 'DRIFT') and d.seen_at >= $1 and d.seen_at < $2 and ($3::text is null or d.scope = $3)
        and ($9::text[] is null or split_part(d.scope, ':', 1) = any($9))
      group by 1, 2, 3) s
where s.n >= least($4::bigint, $5::bigint) and s.first is not null
  and ($6::timestamptz is null or s.first < $6 or s.first = $6 and (s.scope, s.key) > ($7, $8))
order by s.first desc, s.scope, s.key limit $10`

const loopRowSQL = `
select d.flow, d.retry_count, d.drift_count, d.last_seen_at, d.closed_at is null and d.expires_at > clock_timestamp()
from dedup_ledger d where d.h = $1 and d.scope = $2 and d.key = $3 and d.first_seen_at = $4 and d.last_seen_at >= $5 and d.retry_count >= $6`

type looping struct {
	ledger.Loop
	row bool // confirmed by the ledger row
}

func readLooping(r pgx.CollectableRow) (l looping, err error) {
	if err := r.Scan(&l.Scope, &l.Key, &l.FirstSeenAt, &l.SourceService, &l.ReceivedEvery); err != nil {
		return l, fmt.Errorf("reading a loop: %w", err)
	}
	l.FirstSeenAt = l.FirstSeenAt.UTC()
	return l, nil
}

// Loops lists keys with many duplicates.
func (r *Reader) Loops(ctx context.Context, q *ledger.LoopsQuery) (*ledger.Loops, error) {
	if err := Authorize(q.Tenants, q.Scope); err != nil {
		return nil, err
	}
	if q.MinRepeats < 1 {
		return nil, fmt.Errorf("%w: the minimum number of duplicates must be at least 1", ledger.ErrQuery)
	}
	g, err := newPager(q.Page, 2, "loops", q.Scope, q.MinRepeats)
	if err != nil {
		return nil, err
	}
	answer := &ledger.Loops{}
	err = r.read(ctx, r.Timeout, "listing loops", func(ctx context.Context, s snapshot) error {
		g.span(q.Span, s.now, ledger.DefaultSince)
		all, err := r.loopRows(ctx, s, q, g)
		if err != nil {
			return err
		}
		if len(all) > g.limit {
			all = all[:g.limit]
			last := &all[g.limit-1]
			answer.Next = g.next(last.FirstSeenAt, last.Scope, last.Key)
		}
		answer.Searched = g.searched()
		answer.Items, err = loopsOf(ctx, s, q, g, all)
		return err
	})
	if err != nil {
		return nil, err
	}
	return answer, nil
}

func (r *Reader) loopRows(ctx context.Context, s snapshot, q *ledger.LoopsQuery, g *pager) ([]looping, error) {
	names, err := tenantNames(ctx, s, q.Tenants)
	if err != nil {
		return nil, err
	}
	var at any
	if g.begun {
		at = micro(g.At)
	}
	return collect(ctx, s, readLooping, loopsSQL, micro(g.Since), micro(g.Till), OrNull(q.Scope), q.MinRepeats, r.KeepPerKey,
		at, g.key(0), g.key(1), names, g.limit+1)
}

// loopsOf confirms candidates against their rows, which count every duplicate.
func loopsOf(ctx context.Context, s snapshot, q *ledger.LoopsQuery, g *pager, all []looping) ([]ledger.Loop, error) {
	batch := &pgx.Batch{}
	for i := range all {
		c := &all[i]
		h := ledger.Key{Scope: c.Scope, Key: c.Key}.Digest()
		batch.Queue(loopRowSQL, h, c.Scope, c.Key, c.FirstSeenAt, micro(g.Since), q.MinRepeats).Query(func(rows pgx.Rows) error {
			for rows.Next() {
				c.row = true
				if err := rows.Scan(&c.Flow, &c.Repeats, &c.Drifts, &c.LastSeenAt, &c.Open); err != nil {
					return fmt.Errorf("reading a row: %w", err)
				}
				c.LastSeenAt = c.LastSeenAt.UTC()
			}
			return rows.Err()
		})
	}
	if err := s.tx.SendBatch(ctx, batch).Close(); err != nil {
		return nil, fmt.Errorf("querying ledger rows: %w", err)
	}
	loops := []ledger.Loop{}
	for _, c := range all {
		if c.row {
			loops = append(loops, c.Loop)
		}
	}
	return loops, nil
}
