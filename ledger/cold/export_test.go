package cold

import (
	"context"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"dedupledger/ledger"
	"dedupledger/ledger/cold/internal/query"
)

// explaining asks for the plan of each query that reads the ledger, beside it.
type explaining struct {
	pgx.Tx
	plans *[]string
}

func (e explaining) Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error) {
	if strings.Contains(sql, "from dedup_ledger") || strings.Contains(sql, "from dedup_sighting") || strings.Contains(sql, "from dedup_event ") {
		rows, err := e.Tx.Query(ctx, "explain (costs off) "+sql, args...)
		if err != nil {
			return nil, err
		}
		lines, err := pgx.CollectRows(rows, pgx.RowTo[string])
		if err != nil {
			return nil, err
		}
		(*e.plans)[len(*e.plans)-1] += strings.Join(lines, "\n") + "\n"
	}
	return e.Tx.Query(ctx, sql, args...)
}

// The questions of a look-out, for their plans.
var (
	ResentSQL     = resentSQL
	ResentRowsSQL = resentRowsSQL
	FlowHoursSQL  = flowHoursSQL
	OpenItemsSQL  = openItemsSQL
)

// withPlans returns a copy of a reader that appends the plans of each transaction to plans.
func withPlans(of *query.Reader, plans *[]string) *query.Reader {
	r := &query.Reader{
		Pool: of.Pool, Timeout: of.Timeout, KeepPerKey: of.KeepPerKey, LatestPages: of.LatestPages,
		QuickSearch: of.QuickSearch, Classify: of.Classify, Budget: of.Budget,
	}
	r.WrapTx = func(tx pgx.Tx) pgx.Tx {
		*plans = append(*plans, "")
		return explaining{tx, plans}
	}
	return r
}

// ExplainAt returns the plans of At's three lookups: review items, by key and by date.
func (l *Ledger) ExplainAt(ctx context.Context, q *ledger.AtQuery) (reviews, keys, scans string, err error) {
	var byKey, byDate []string
	if _, err := withPlans(l.search, &byKey).At(ctx, q); err != nil {
		return "", "", "", err
	}
	keyless := *q
	keyless.Keys = nil
	if _, err := withPlans(l.search, &byDate).At(ctx, &keyless); err != nil {
		return "", "", "", err
	}
	return byKey[0], byKey[1], strings.Join(byDate[1:], ""), nil
}

// ExplainRegistrations runs the query and returns its plans.
func (l *Ledger) ExplainRegistrations(ctx context.Context, q *ledger.RegistrationsQuery) (string, error) {
	var plans []string
	_, err := withPlans(l.search, &plans).Registrations(ctx, q)
	return strings.Join(plans, ""), err
}

// ExplainRecordEvents runs the query and returns its plans.
func (l *Ledger) ExplainRecordEvents(ctx context.Context, q *ledger.RecordEventsQuery) (string, error) {
	var plans []string
	_, err := withPlans(l.search, &plans).RecordEvents(ctx, q)
	return strings.Join(plans, ""), err
}

// ExplainLoops runs the query and returns its plans.
func (l *Ledger) ExplainLoops(ctx context.Context, q *ledger.LoopsQuery) (string, error) {
	var plans []string
	_, err := withPlans(l.search, &plans).Loops(ctx, q)
	return strings.Join(plans, ""), err
}

// ExplainHistory runs the query and returns its plans.
func (l *Ledger) ExplainHistory(ctx context.Context, q *ledger.HistoryQuery) (string, error) {
	var plans []string
	_, err := withPlans(l.search, &plans).History(ctx, q)
	return strings.Join(plans, ""), err
}

// ExplainStretch runs the query and returns its plans.
func (l *Ledger) ExplainStretch(ctx context.Context, in ledger.PageRange, scopes []string) (string, error) {
	var plans []string
	_, err := withPlans(l.primary, &plans).CacheEntriesIn(ctx, in, scopes)
	return strings.Join(plans, ""), err
}

// SumEventsBefore is SumEvents at an earlier time.
func (l *Ledger) SumEventsBefore(ctx context.Context, at time.Time) error {
	return l.sumEventsBefore(ctx, at, false)
}

// SettledBesideTransaction returns when a transaction began, and up to when SumEvents would sum while it is open.
func (l *Ledger) SettledBesideTransaction(ctx context.Context) (began, settled time.Time, err error) {
	err = pgx.BeginFunc(ctx, l.pool, func(tx pgx.Tx) error {
		if err = tx.QueryRow(ctx, `select now()`).Scan(&began); err == nil {
			settled, _, err = l.settled(ctx)
		}
		return err
	})
	return began, settled, err
}

// Summarize adds new rows to the bloom indexes, so many ranges at a time.
func (l *Ledger) Summarize(ctx context.Context, ranges int) error { return l.summarize(ctx, ranges) }
