package cold

import (
	"context"

	"dedupledger/ledger"
)

// Totals returns the sum of each period, with an empty Scope, and the sums of the
// ledger.MaxPage busiest scopes, each dated by its last period. It ignores q.Page.
func (l *Ledger) Totals(ctx context.Context, q *ledger.HoursQuery) (*ledger.Hours, error) {
	return l.search.Totals(ctx, q)
}

// summedDays covers the console's longest range.
const summedDays = 31

// SumDays sums the days that have ended or changed, which speeds up Totals, and merges old hours.
func (l *Ledger) SumDays(ctx context.Context) error {
	for more := true; more; {
		step, cancel := context.WithTimeout(ctx, 3*l.config.StatementTimeout)
		err := l.pool.QueryRow(step, `select dedup_sum_events($1) or dedup_merge_hours()`, summedDays).Scan(&more)
		if cancel(); err != nil {
			return l.failed(ctx, "summing daily counts", err)
		}
	}
	return nil
}
