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

	"dedupledger/ledger"
)

// month is one partition of the ledger.
type month struct {
	from, to time.Time // the searched part
	name     string    // 2026-11
	indexed  bool      // by (scope, key)
}

// Newest first. $1, $2: first and last month.
const monthsSQL = `select ` + MonthName + `, ` + ServesPrefixes + FromMonths + `
  and ` + MonthName + ` between $1 and $2 order by 1 desc`

// In a month with the index: a range of it per scope, which ends at the limit. $1:
// scopes; $2, $3: the range of keys; $4, $5: from and to. The cursor of this month:
// $6 scope, $7 key, $8 time, $9 tie; $6 null where none is in it.
const rangedSQL = rowColumns + `
from unnest($1::text[]) x(scope)
cross join lateral (select d.* from dedup_ledger d
    where d.scope = x.scope and d.key >= $2 and ($3::text is null or d.key < $3) and d.first_seen_at >= $4 and d.first_seen_at < $5
      and ($6::text is null or (d.scope, d.key) >= ($6, $7))` + afterKey + `
    order by d.scope, d.key, d.first_seen_at desc, ` + tie + ` limit $10) d
order by d.scope, d.key, d.first_seen_at desc, ` + tie + ` limit $10`

// A month without the index is scanned once.
const scannedSQL = rowColumns + `
from dedup_ledger d
where d.scope = any($1::text[]) and d.key >= $2 and ($3::text is null or d.key < $3) and d.first_seen_at >= $4 and d.first_seen_at < $5` + afterKey + `
order by d.scope, d.key, d.first_seen_at desc, ` + tie + ` limit $10`

const afterKey = `
      and ($6::text is null or (d.scope, d.key) > ($6, $7)
           or (d.scope, d.key) = ($6, $7) and (d.first_seen_at < $8 or d.first_seen_at = $8 and ` + tie + ` > $9))`

// prefixed is a prefix search. Each month has its own snapshot, so a timeout in one keeps
// the others' results.
type prefixed struct {
	r      *Reader
	q      *ledger.RegistrationsQuery
	g      *pager
	scopes []string
	months []month
	end    time.Time // deadline
	rows   map[string][]found
	open   []string // months that timed out
}

func (r *Reader) byPrefix(ctx context.Context, q *ledger.RegistrationsQuery) (*ledger.Registrations, error) {
	if strings.ContainsFunc(q.Prefix, func(r rune) bool { return r > unicode.MaxASCII }) {
		return nil, fmt.Errorf("%w: a key prefix must be ASCII", ledger.ErrQuery)
	}
	g, err := newPager(q.Page, 4, "prefix", q.Scope, q.Prefix)
	if err != nil {
		return nil, err
	}
	p := &prefixed{r: r, q: q, g: g, end: time.Now().Add(r.Timeout), rows: map[string][]found{}}
	if err := p.plan(ctx); err != nil {
		return nil, err
	}
	if err := p.search(ctx); err != nil {
		return nil, err
	}
	return p.answer(ctx)
}

const prefixAttempt = "looking for registrations by prefix"

// plan selects the scopes and months to search.
func (p *prefixed) plan(ctx context.Context) error {
	return p.r.read(ctx, time.Until(p.end), prefixAttempt, func(ctx context.Context, s snapshot) (err error) {
		p.g.span(p.q.Span, s.now, ledger.DefaultSince)
		if p.scopes, err = scopesOf(ctx, s, p.q.Tenants, p.q.Scope); err != nil {
			return err
		}
		all, err := collect(ctx, s, func(r pgx.CollectableRow) (m month, err error) {
			return m, r.Scan(&m.name, &m.indexed)
		}, monthsSQL, nameOfMonth(p.g.Since), nameOfMonth(p.g.Till))
		if err != nil {
			return err
		}
		for _, m := range all {
			from, err := time.Parse("2006-01", m.name)
			if err != nil {
				return fmt.Errorf("reading a month's name: %w", err)
			}
			to := from.AddDate(0, 1, 0)
			if m.from, m.to = later(from, micro(p.g.Since)), earlier(to, micro(p.g.Till)); m.from.Before(m.to) && (!p.g.begun || m.name <= p.g.key(0)) {
				p.months = append(p.months, m)
			}
		}
		return nil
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
	last, n := "", 0
	for _, m := range p.months {
		if !m.indexed {
			continue
		}
		if err := p.read(ctx, m); err != nil {
			return err
		}
		if n += len(p.rows[m.name]); n > p.g.limit {
			last = m.name
			break
		}
	}
	for _, m := range p.months {
		if m.indexed || m.name < last {
			continue
		}
		if err := p.read(ctx, m); err != nil {
			return err
		}
	}
	return nil
}

// read searches one month, or records its timeout.
func (p *prefixed) read(ctx context.Context, m month) error {
	left := time.Until(p.end)
	if left <= 0 {
		p.open = append(p.open, m.name)
		return nil
	}
	sql := scannedSQL
	if m.indexed {
		sql = rangedSQL
	}
	args := []any{p.scopes, p.q.Prefix, OrNull(above(p.q.Prefix)), m.from, m.to, nil, "", micro(0), "", p.g.limit + 1}
	if p.g.begun && p.g.key(0) == m.name {
		args[5], args[6], args[7], args[8] = p.g.key(1), p.g.key(2), micro(p.g.At), p.g.key(3)
	}
	err := p.r.read(ctx, left, prefixAttempt, func(ctx context.Context, s snapshot) (err error) {
		p.rows[m.name], err = collect(ctx, s, readFound, sql, args...)
		return err
	})
	if errors.Is(err, ledger.ErrTimeout) {
		p.open = append(p.open, m.name)
		return nil
	}
	return err
}

// answer puts the months together, newest first.
func (p *prefixed) answer(ctx context.Context) (*ledger.Registrations, error) {
	var rows []found
	for _, m := range p.months {
		rows = append(rows, p.rows[m.name]...)
	}
	answer := &ledger.Registrations{Searched: p.g.searched(), NotCovered: p.open}
	slices.Sort(answer.NotCovered)
	if len(rows) > p.g.limit {
		rows = rows[:p.g.limit]
		last := &rows[p.g.limit-1]
		answer.Next = p.g.next(last.FirstSeenAt, last.FirstSeenAt.Format("2006-01"), last.Scope, last.Key, last.tie)
	}
	err := p.r.read(ctx, p.r.Timeout, prefixAttempt, func(ctx context.Context, s snapshot) (err error) {
		answer.Items, err = finish(ctx, s, rows)
		return err
	})
	if err != nil {
		return nil, err
	}
	return answer, nil
}

// above returns the exclusive upper bound of an ASCII prefix, or "" if there is none.
func above(prefix string) string {
	b := []byte(strings.TrimRight(prefix, "\x7f"))
	if len(b) == 0 {
		return ""
	}
	b[len(b)-1]++
	return string(b)
}
