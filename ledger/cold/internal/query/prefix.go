package query

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/jackc/pgx/v5"
	"golang.org/x/time/rate"

	"dedupledger/ledger"
)

// month is one partition of the ledger.
type month struct {
	from, to time.Time // the searched part
	name     string    // 2026-11
	indexed  bool      // by (scope, key)
	pages    int64
}

// Newest first. $1, $2: first and last month; $3: read the sizes, which waits for locked months.
const monthsSQL = `select ` + MonthName + `, ` + ServesPrefixes + `, case when $3 then ` + monthPages + ` else 0 end` + FromMonths + `
  and ` + MonthName + ` between $1 and $2 order by 1 desc`

// In a month with the index: a range of it per scope, which ends at the limit. $1:
// scopes; $2, $3: sorted ranges of keys; $4, $5: from and to. The cursor of this month:
// $6 scope, $7 key, $8 time, $9 tie; $6 null where none is in it.
const rangedSQL = rowColumns + `
from (select d.* from unnest($1::text[]) x(scope) cross join unnest($2::text[], $3::text[]) k(low, high)
cross join lateral (select d.* from dedup_ledger d
    where d.scope = x.scope and d.key >= k.low and d.key < k.high and d.first_seen_at >= $4 and d.first_seen_at < $5
      and ($6::text is null or (d.scope, d.key) >= ($6, $7))` + inScope + matches + afterKey + `
    order by d.scope, d.key, d.first_seen_at desc, ` + tie + ` limit $10) d
union all select d.* from unnest($2::text[], $3::text[]) k(low, high)
cross join lateral (select d.* from dedup_ledger d
    where d.envelope >= k.low and d.envelope < k.high and d.first_seen_at >= $4 and d.first_seen_at < $5 offset 0) d
where d.scope = any($1) and not (d.key >= k.low and d.key < k.high)` + inScope + matches + afterKey + `) d
order by d.scope, d.key, d.first_seen_at desc, ` + tie + ` limit $10`

// A month without the index is scanned once. $17 rejects most rows before the other tests.
const scannedSQL = rowColumns + `
from (select * from dedup_ledger d where $17::text is null or strpos(d.key, $17) > 0 or strpos(d.envelope, $17) > 0 or strpos(d.source_name, $17) > 0
      or strpos(d.sent_by, $17) > 0) d` + scannedWhere

const scannedWhere = `
where d.scope = any($1::text[]) and ($2::text[] is null or d.key >= $2[1] and d.key < ($3::text[])[cardinality($2)]
                                     or d.envelope >= $2[1] and d.envelope < $3[cardinality($2)])
  and d.first_seen_at >= $4 and d.first_seen_at < $5` + inScope + matches + afterKey + `
order by d.scope, d.key, d.first_seen_at desc, ` + tie + ` limit $10`

const afterKey = `
      and ($6::text is null or (d.scope, d.key) > ($6, $7)
           or (d.scope, d.key) = ($6, $7) and (d.first_seen_at < $8 or d.first_seen_at = $8 and ` + tie + ` > $9))`

// prefixed is a search by prefix or regular expression. Each month has its own snapshot, so a timeout in one keeps
// the others' results.
type prefixed struct {
	r         *Reader
	q         *ledger.RegistrationsQuery
	g         *pager
	scopes    []string
	low, high []string // key ranges; nil if any key can match
	months    []month
	wholeKeys map[string][]int64 // by month: digests of the pattern's whole keys that have rows
	began     time.Time
	end       time.Time     // deadline
	budget    *rate.Limiter // of pages; nil unless scans are paced
	rows      map[string][]found
	open      []string // months that timed out
}

func (r *Reader) byPrefix(ctx context.Context, q *ledger.RegistrationsQuery) (*ledger.Registrations, error) {
	if strings.ContainsFunc(q.Prefix, func(r rune) bool { return r > unicode.MaxASCII }) {
		return nil, fmt.Errorf("%w: a key prefix must be ASCII", ledger.ErrQuery)
	}
	id := q.Prefix
	prefixes := []string{q.Prefix}
	if q.Pattern != nil {
		id = q.Pattern.Regexp.String()
		prefixes = slices.Sorted(slices.Values(q.Pattern.Prefixes))
	}
	g, err := newPager(q.Page, 4, "prefix", q.Scope, id)
	if err != nil {
		return nil, err
	}
	p := &prefixed{r: r, q: q, g: g, low: prefixes, began: time.Now(), rows: map[string][]found{}}
	for _, prefix := range prefixes {
		p.high = append(p.high, above(prefix))
	}
	if err := p.plan(ctx); err != nil {
		return nil, err
	}
	if err := p.search(ctx); err != nil {
		return nil, err
	}
	return p.answer(ctx)
}

const prefixAttempt = "looking for registrations by prefix"

// plan selects the scopes and months to search, and sets the deadline.
func (p *prefixed) plan(ctx context.Context) error {
	return p.r.read(ctx, p.r.Timeout, prefixAttempt, func(ctx context.Context, s snapshot) (err error) {
		if p.scopes, err = searchedScopes(ctx, s, p.q, p.g); err != nil {
			return err
		}
		all, err := collect(ctx, s, func(r pgx.CollectableRow) (m month, err error) {
			return m, r.Scan(&m.name, &m.indexed, &m.pages)
		}, monthsSQL, nameOfMonth(p.g.Since), nameOfMonth(p.g.Till), p.low == nil)
		if err != nil {
			return err
		}
		for _, m := range all {
			from, err := time.Parse("2006-01", m.name)
			if err != nil {
				return fmt.Errorf("reading a month's name: %w", err)
			}
			m.indexed = m.indexed && p.low != nil
			to := from.AddDate(0, 1, 0)
			if m.from, m.to = later(from, micro(p.g.Since)), earlier(to, micro(p.g.Till)); m.from.Before(m.to) && (!p.g.begun || m.name <= p.g.key(0)) {
				p.months = append(p.months, m)
			}
		}
		p.end = p.began.Add(p.timeLimit())
		if p.low != nil {
			return nil
		}
		if err := p.findBudget(ctx, s); err != nil {
			return err
		}
		return p.findWholeKeys(ctx, s)
	})
}

// nameOfMonth clamps the year to four digits, so names sort chronologically.
func nameOfMonth(at int64) string {
	return earlier(micro(at), time.Date(9999, time.December, 1, 0, 0, 0, 0, time.UTC)).Format("2006-01")
}

func later(a, b time.Time) time.Time {
	if a.Before(b) {
		return b
	}
	return a
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

// search reads indexed months, newest first, until the page is full. It spends the
// remaining time on newer unindexed months.
func (p *prefixed) search(ctx context.Context) error {
	for _, indexed := range []bool{true, false} {
		n := 0
		for _, m := range p.months {
			if m.indexed == indexed && n <= p.g.limit {
				if err := p.read(ctx, m); err != nil {
					return err
				}
			}
			n += len(p.rows[m.name])
		}
	}
	return nil
}

// read searches one month, or records its timeout. A search for fields then still has
// the results of readLikely.
func (p *prefixed) read(ctx context.Context, m month) (err error) {
	if p.low == nil {
		if err := p.readLikely(ctx, m); err != nil {
			return err
		}
	}
	allowed := p.mayScan(ctx, m.pages)
	switch left := time.Until(p.end); {
	case left <= 0 || !allowed:
		err = ledger.ErrTimeout
	case m.indexed:
		err = p.query(ctx, m, left, rangedSQL)
	default:
		err = p.query(ctx, m, left, scannedSQL, needle(p.q.Pattern))
	}
	if errors.Is(err, ledger.ErrTimeout) {
		p.open = append(p.open, m.name)
		return nil
	}
	return err
}

func (p *prefixed) query(ctx context.Context, m month, timeout time.Duration, sql string, more ...any) error {
	args := slices.Concat([]any{p.scopes, p.low, p.high, m.from, m.to, nil, "", micro(0), "", p.g.limit + 1}, matchArgs(p.q), more)
	if p.g.begun && p.g.key(0) == m.name {
		args[5], args[6], args[7], args[8] = p.g.key(1), p.g.key(2), micro(p.g.At), p.g.key(3)
	}
	return p.r.read(ctx, timeout, prefixAttempt, func(ctx context.Context, s snapshot) error {
		if sql == scannedSQL {
			if _, err := s.tx.Exec(ctx, allowScanSQL); err != nil {
				return err
			}
		}
		rows, err := collect(ctx, s, readFound, sql, args...)
		if err == nil {
			p.rows[m.name] = rows
		}
		return err
	})
}

// answer puts the months together, newest first.
func (p *prefixed) answer(ctx context.Context) (*ledger.Registrations, error) {
	var rows []found
	for _, m := range p.months {
		rows = append(rows, p.rows[m.name]...)
	}
	answer := &ledger.Registrations{Searched: p.g.searched(), NotCovered: p.open}
	slices.Sort(answer.NotCovered)
	rows, answer.Next = cut(p.g, rows, func(last *found) string {
		return p.g.next(last.FirstSeenAt, last.FirstSeenAt.Format("2006-01"), last.Scope, last.Key, last.tie)
	})
	err := p.r.read(ctx, p.r.Timeout, prefixAttempt, func(ctx context.Context, s snapshot) (err error) {
		answer.Items, err = finishSearch(ctx, s, rows)
		return err
	})
	if err != nil {
		return nil, err
	}
	return answer, nil
}

// above returns the exclusive upper bound of an ASCII prefix.
func above(prefix string) string {
	b := []byte(strings.TrimRight(prefix, "\x7f"))
	if len(b) == 0 {
		return "\u0080"
	}
	b[len(b)-1]++
	return string(b)
}
