package cold

import (
	"context"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
)

// ExplainRegistrations are the plans of the look-ups that a question comes to, as the
// search's own connection makes them.
func (l *Ledger) ExplainRegistrations(ctx context.Context, q *ledger.RegistrationsQuery) (plan string, err error) {
	keys := 3
	if q.Prefix != "" {
		keys = 4
	}
	g, err := newPager(q.Page, keys)
	if err != nil {
		return "", err
	}
	if q.Prefix != "" {
		p := &prefixed{l: l, q: q, g: g, end: time.Now().Add(time.Minute), rows: map[string][]found{}, of: func(s question) question { return question{explaining{s.tx, &plan}, s.now} }}
		if err := p.plan(ctx); err != nil {
			return "", err
		}
		return plan, p.search(ctx)
	}
	err = l.ask(ctx, time.Minute, "explaining", func(ctx context.Context, s question) error {
		g.span(q.Span, s.now, ledger.DefaultSince)
		s.tx = explaining{s.tx, &plan}
		_, err := exactRows(ctx, s, q, g)
		return err
	})
	return plan, err
}

// ExplainSightings is the plan of a list of sightings.
func (l *Ledger) ExplainSightings(ctx context.Context, q *ledger.SightingsQuery) (string, error) {
	return l.explain(ctx, q.Page, q.Span, 2, ledger.DefaultSince, func(ctx context.Context, s question, g *pager) error {
		_, err := sightingRows(ctx, s, q, g)
		return err
	})
}

// ExplainLoops is the plan of the list of keys with many repeats.
func (l *Ledger) ExplainLoops(ctx context.Context, q *ledger.LoopsQuery) (string, error) {
	return l.explain(ctx, q.Page, q.Span, 2, ledger.DefaultSince, func(ctx context.Context, s question, g *pager) error {
		_, err := l.loopRows(ctx, s, q, g)
		return err
	})
}

// ExplainHistory are the plans of a key's history.
func (l *Ledger) ExplainHistory(ctx context.Context, q *ledger.HistoryQuery) (string, error) {
	return l.explain(ctx, q.Page, q.Span, 2, 0, func(ctx context.Context, s question, g *pager) error {
		_, err := eventsOf(ctx, s, q, g)
		return err
	})
}

func (l *Ledger) explain(
	ctx context.Context, page ledger.Page, span ledger.Span, keys int, since time.Duration, do func(context.Context, question, *pager) error,
) (plan string, err error) {
	g, err := newPager(page, keys)
	if err != nil {
		return "", err
	}
	err = l.ask(ctx, time.Minute, "explaining", func(ctx context.Context, s question) error {
		g.span(span, s.now, since)
		s.tx = explaining{s.tx, &plan}
		return do(ctx, s, g)
	})
	return plan, err
}

// ExplainAt are the plans of what At asks: of reviews, by keys, and between dates.
func (l *Ledger) ExplainAt(ctx context.Context, q *ledger.AtQuery) (reviews, keys, scans string, err error) {
	err = l.ask(ctx, time.Minute, "explaining", func(ctx context.Context, s question) error {
		of, err := placeArgs(ctx, s, q)
		if err != nil {
			return err
		}
		var g pager
		g.span(q.Span, s.now, ledger.DefaultSince)
		tx := s.tx
		for _, each := range []struct {
			plan            *string
			rows, sightings string
			more            []any
		}{
			{&reviews, "", reviewsAtSQL, nil},
			{&keys, rowsAtKeysSQL, sightingsAtKeysSQL, []any{[]int64{q.Keys[0].Digest()}, []string{q.Keys[0].Scope}, []string{q.Keys[0].Key}}},
			{&scans, rowsAtSQL, sightingsAtSQL, []any{micro(g.Since), micro(g.Till)}},
		} {
			s.tx = explaining{tx, each.plan}
			if err := readAt(ctx, s, &ledger.At{}, each.rows, each.more, each.sightings, of); err != nil {
				return err
			}
		}
		return nil
	})
	return reviews, keys, scans, err
}

// explaining asks for the plan of each query that reads the ledger, beside it.
type explaining struct {
	pgx.Tx
	plan *string
}

func (e explaining) Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error) {
	if strings.Contains(sql, "from dedup_ledger") || strings.Contains(sql, "from dedup_sighting") {
		rows, err := e.Tx.Query(ctx, "explain (costs off) "+sql, args...)
		if err != nil {
			return nil, err
		}
		lines, err := pgx.CollectRows(rows, pgx.RowTo[string])
		if err != nil {
			return nil, err
		}
		*e.plan += strings.Join(lines, "\n") + "\n"
	}
	return e.Tx.Query(ctx, sql, args...)
}

// The questions of a look-out, for their plans.
const (
	ResentSQL     = resentSQL
	ResentRowsSQL = resentRowsSQL
	FlowHoursSQL  = flowHoursSQL
	OpenItemsSQL  = openItemsSQL
)

// ExplainStretch is the plan by which FactsIn reads.
func (l *Ledger) ExplainStretch(ctx context.Context, in ledger.Stretch, scopes []string) (string, error) {
	return l.explain(ctx, ledger.Page{}, ledger.Span{}, 0, 0, func(ctx context.Context, s question, _ *pager) error {
		_, err := stretchRows(ctx, s, in, scopes)
		return err
	})
}
