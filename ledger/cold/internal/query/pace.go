package query

import (
	"cmp"
	"context"
	"time"

	"golang.org/x/time/rate"

	"dedupledger/ledger"
)

// quickSearch lets a search for fields, which no index serves, answer within two seconds.
const quickSearch = 1700 * time.Millisecond

// A filter with a backlog loses whatever CPU time a scan takes. Quick searches then share a
// budget of pages, which keeps that loss below 5% on two cores.
const (
	// budgetRefill is the time in which the budget grows by latestPages, which is also its limit.
	budgetRefill = 2 * time.Second
	// scanMargin is left of a search's time for the scan after a wait for the budget.
	scanMargin = 400 * time.Millisecond
)

// BacklogSQL tells whether a filter has a backlog: whether $1 records are decided and not yet known to be committed.
// A replica's scans cost it nothing.
const BacklogSQL = `
select not pg_is_in_recovery() and coalesce(sum(d_offset - w_offset), 0) >= $1
from dedup_position where updated_at > now() - interval '5 seconds'`

func (r *Reader) latestPages() int64 { return cmp.Or(r.LatestPages, latestPages) }

// NewBudget returns a value for r.Budget.
func (r *Reader) NewBudget() *rate.Limiter {
	return rate.NewLimiter(rate.Limit(float64(r.latestPages())/budgetRefill.Seconds()), int(r.latestPages()))
}

// timeLimit is short only for a large search. A small one is little work: if it is slow, then the
// server is, and ending it early would only lose its answer.
func (p *prefixed) timeLimit() time.Duration {
	var pages int64
	for _, m := range p.months {
		pages += m.pages
	}
	if p.low != nil || p.q.Thorough || pages <= p.r.latestPages() {
		return p.r.Timeout
	}
	return min(p.r.Timeout, cmp.Or(p.r.QuickSearch, quickSearch))
}

// findBudget sets p.budget if the scans must be paced.
func (p *prefixed) findBudget(ctx context.Context, s snapshot) error {
	var backlog bool
	err := s.tx.QueryRow(ctx, BacklogSQL, ledger.MaxChunk).Scan(&backlog)
	if backlog && !p.q.Thorough {
		p.budget = p.r.Budget
	}
	return err
}

// mayScan waits until the budget has the pages, and reports false at once if that would take too long.
func (p *prefixed) mayScan(ctx context.Context, pages int64) bool {
	if p.budget == nil {
		return true
	}
	ctx, cancel := context.WithDeadline(ctx, p.end.Add(-scanMargin))
	defer cancel()
	return p.budget.WaitN(ctx, int(pages)) == nil
}
