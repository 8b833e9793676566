package query

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

// UsualSenderSQL aggregates the events d of one row. Several senders can have equal files, and one of them loops.
const UsualSenderSQL = `mode() within group (order by ` + SenderSQL + `)`

// latestFirst also orders the events d of one chunk, which share their time.
const latestFirst = `order by d.seen_at desc, d.retry_number desc nulls last, d.origin_offset desc`

// Finds candidates by their stored events. $12: scope, null is any; $13: minimum events.
// Cursor: $14 time, $15 scope, $16 key. From $18 duplicates on, only the row tells how many were held.
func loopsSQL(largest bool) string {
	size := `0`
	if largest {
		size = rowDuplicatesSQL
	}
	return `
select c.scope, c.key, c.first, coalesce(e.source, ''), coalesce(e.sender, ''), coalesce(e.received, interval '0'),
       coalesce(e.name, '')
from (select c.*, ` + size + ` as size from (` + frequentRowsSQL + `) c
      where ($12::text is null or c.scope = $12)
        and ($14::timestamptz is null or c.first < $14 or c.first = $14 and (c.scope, c.key) > ($15, $16))
      order by size desc, c.first desc, c.scope, c.key offset 0) c
cross join lateral (
    select (array_agg(d.source_service ` + latestFirst + `))[1] as source, ` + UsualSenderSQL + ` as sender,
           (array_agg(d.source_name ` + latestFirst + `))[1] as name,
           (max(d.record_time) - min(d.record_time)) / nullif(count(d.record_time) - 1, 0) as received
    from ` + rowEventsSQL + `
    having count(*) >= $13 and (count(*) filter (where ` + Held + `) >= $13 or max(d.retry_number) >= $18)) e
order by c.size desc, c.first desc, c.scope, c.key limit $17`
}

// rowDuplicatesSQL counts the duplicates of the row c, like loopRowSQL.
const rowDuplicatesSQL = `coalesce((
    select d.retry_count - ` + VersionsSQL + ` from dedup_ledger d
    where d.h = dedup_digest(c.scope, c.key) and d.scope = c.scope and d.key = c.key and d.first_seen_at = c.first), 0)`

// lastSourceSQL returns the producer of a row's latest stored duplicate. $1, $2, $3: its scope, key and time.
const lastSourceSQL = `
select coalesce((select (e.event).source_service from dedup_row_events_in($1, $2, $3, $3, 'infinity') e
                 where e.row_key is null order by e.seen_at desc, (e.event).retry_number desc nulls last, e.origin_offset desc limit 1), '')`

const loopRowSQL = `
select d.flow, d.retry_count - v.n, d.drift_count - v.n, d.last_seen_at, d.closed_at is null and d.expires_at > clock_timestamp()
from dedup_ledger d, lateral ` + VersionsSQL + ` v(n)
where d.h = $1 and d.scope = $2 and d.key = $3 and d.first_seen_at = $4 and d.last_seen_at >= $5 and d.retry_count - v.n >= $6`

// looping is a key whose events suggest a retry loop.
type looping struct {
	ledger.Loop
	row   bool  // confirmed by the ledger row
	least int64 // duplicates that the row must have, if more than the query asks for
}

func readLooping(r pgx.CollectableRow) (l looping, err error) {
	if err := r.Scan(&l.Scope, &l.Key, &l.FirstSeenAt, &l.SourceService, &l.Sender, &l.ReceivedEvery, &l.SourceName); err != nil {
		return l, fmt.Errorf("reading a loop: %w", err)
	}
	l.FirstSeenAt = l.FirstSeenAt.UTC()
	return l, nil
}

// Loops lists keys with many duplicates, and contents that a wide answer has delivered as often.
func (r *Reader) Loops(ctx context.Context, q *ledger.LoopsQuery) (*ledger.Loops, error) {
	if err := Authorize(q.Tenants, q.Scope, q.Flow); err != nil {
		return nil, err
	}
	if q.MinDuplicates < 1 {
		return nil, fmt.Errorf("%w: the minimum number of duplicates must be at least 1", ledger.ErrQuery)
	}
	if q.Largest && q.Cursor != "" {
		return nil, fmt.Errorf("%w: the largest loops are one page, and have no cursor", ledger.ErrQuery)
	}
	g, err := newPager(q.Page, 2, "loops"+q.Flow, q.Scope, q.MinDuplicates)
	if err != nil {
		return nil, err
	}
	answer := &ledger.Loops{}
	err = r.filtered(ctx, "listing loops", &review.Filter{Tenants: q.Tenants}, func(ctx context.Context, s snapshot) error {
		g.span(q.Span, s.now, ledger.DefaultSince)
		all, err := r.loopRows(ctx, s, q, g)
		if err != nil {
			return err
		}
		if all, err = r.withOlderLoops(ctx, s, q, g, all); err != nil {
			return err
		}
		delivered, err := deliveredLoops(ctx, s, q, g)
		if err != nil {
			return err
		}

		all = append(all, delivered...)
		slices.SortStableFunc(all, func(a, b looping) int {
			return cmp.Or(b.FirstSeenAt.Compare(a.FirstSeenAt), cmp.Compare(a.Scope, b.Scope), cmp.Compare(a.Key, b.Key))
		})
		answer.Searched = g.searched()
		if q.Largest {
			answer.Items, err = largestLoops(ctx, s, q, g, all)
			return err
		}
		all, answer.Next = cut(g, all, func(last *looping) string { return g.next(last.FirstSeenAt, last.Scope, last.Key) })
		answer.Items, err = loopsOf(ctx, s, q, g, all)
		return err
	})
	if err != nil {
		return nil, err
	}
	return answer, nil
}

// largestLoops confirms all candidates before it chooses, because only their rows have their sizes.
func largestLoops(ctx context.Context, s snapshot, q *ledger.LoopsQuery, g *pager, all []looping) ([]ledger.Loop, error) {
	loops, err := loopsOf(ctx, s, q, g, all)
	slices.SortStableFunc(loops, func(a, b ledger.Loop) int { return cmp.Compare(b.Duplicates, a.Duplicates) })
	return loops[:min(len(loops), g.limit)], err
}

func (r *Reader) loopRows(ctx context.Context, s snapshot, q *ledger.LoopsQuery, g *pager) ([]looping, error) {
	span := ledger.Span{Since: micro(g.Since), Until: micro(g.Till)}
	least := min(q.MinDuplicates, int64(r.KeepPerKey))
	args, err := filterArgs(ctx, s, &review.Filter{Tenants: q.Tenants, Flow: q.Flow}, span.Since, span.Until)
	if err != nil {
		return nil, err
	}
	frequent, err := frequentArgs(ctx, s, span, least)
	if err != nil {
		return nil, err
	}
	var at any
	if g.begun {
		at = micro(g.At)
	}
	return collect(ctx, s, readLooping, loopsSQL(q.Largest), slices.Concat(args, frequent, []any{OrNull(q.Scope), least, at, g.key(0), g.key(1), g.limit + 1, r.KeepPerKey})...)
}

// withOlderLoops adds the keys that the monitor watches. A key stores only its first duplicates, so
// a loop that has run for long has no event in the range.
func (r *Reader) withOlderLoops(ctx context.Context, s snapshot, q *ledger.LoopsQuery, g *pager, all []looping) ([]looping, error) {
	watched, err := watchedKeys(ctx, s)
	for _, w := range watched {
		listed := slices.ContainsFunc(all, func(l looping) bool { return l.Scope == w.Scope && l.Key == w.Key && l.FirstSeenAt.Equal(w.First) })
		selected := Authorize(q.Tenants, w.Scope) == nil && cmp.Or(q.Scope, w.Scope) == w.Scope && cmp.Or(q.Flow, w.Flow) == w.Flow
		afterCursor := !g.begun || cmp.Or(micro(g.At).Compare(w.First), cmp.Compare(w.Scope, g.key(0)), cmp.Compare(w.Key, g.key(1))) > 0
		if !listed && selected && afterCursor && w.First.Before(micro(g.Till)) {
			loop := ledger.Loop{Scope: w.Scope, Key: w.Key, Sender: w.Sender, FirstSeenAt: w.First.UTC()}
			all = append(all, looping{Loop: loop, least: int64(r.KeepPerKey) + 1})
		}
	}
	return all, err
}

func watchedKeys(ctx context.Context, s snapshot) ([]ledger.Watched, error) {
	var text []byte
	if err := s.tx.QueryRow(ctx, `select seen from dedup_watch`).Scan(&text); err != nil {
		return nil, err
	}
	var state ledger.LoopMonitorState
	_ = json.Unmarshal(text, &state) // the monitor replaces a state that it cannot read
	return state.Watched, nil
}

// loopsOf confirms candidates against their rows, which count every duplicate.
func loopsOf(ctx context.Context, s snapshot, q *ledger.LoopsQuery, g *pager, all []looping) ([]ledger.Loop, error) {
	batch := &pgx.Batch{}
	for i := range all {
		c := &all[i]
		if c.Delivered != nil {
			continue
		}
		if c.least > 0 { // no event in the range has named its producer
			batch.Queue(lastSourceSQL, c.Scope, c.Key, c.FirstSeenAt).QueryRow(func(row pgx.Row) error { return row.Scan(&c.SourceService) })
		}
		h := ledger.Key{Scope: c.Scope, Key: c.Key}.Digest()
		batch.Queue(loopRowSQL, h, c.Scope, c.Key, c.FirstSeenAt, micro(g.Since), max(q.MinDuplicates, c.least)).Query(func(rows pgx.Rows) error {
			for rows.Next() {
				c.row = true
				if err := rows.Scan(&c.Flow, &c.Duplicates, &c.Drifts, &c.LastSeenAt, &c.Open); err != nil {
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
