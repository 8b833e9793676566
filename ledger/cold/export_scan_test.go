package cold

import (
	"context"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"dedupledger/ledger"
)

// SetScanBudget sets the pages of the budget, and lifts the two-second limit.
func (l *Ledger) SetScanBudget(pages int64) {
	l.search.LatestPages, l.search.QuickSearch = pages, l.search.Timeout
	l.search.Budget = l.search.NewBudget()
}

// SetLatestPages sets the size above which a search counts as large.
func (l *Ledger) SetLatestPages(pages int64) { l.search.LatestPages = pages }

// EndQuickSearchesAtOnce lets the two-second limit pass before the first scan.
func (l *Ledger) EndQuickSearchesAtOnce() { l.search.QuickSearch = time.Nanosecond }

// TimeOutScans makes every scan of a whole month time out, and sets how many pages are read before it.
func (l *Ledger) TimeOutScans(latestPages int64) {
	l.search.LatestPages = latestPages
	l.search.WrapTx = func(tx pgx.Tx) pgx.Tx { return withoutScans{tx} }
}

type withoutScans struct{ pgx.Tx }

func (w withoutScans) Exec(ctx context.Context, sql string, args ...any) (pgconn.CommandTag, error) {
	if strings.Contains(sql, "enable_seqscan") {
		return pgconn.CommandTag{}, ledger.ErrTimeout
	}
	return w.Tx.Exec(ctx, sql, args...)
}
