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
