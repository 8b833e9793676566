package cold

import (
	"context"
	"log/slog"
	"time"

	"dedupledger/internal/base/wait"
)

// A search by payload hash scans the rows that their month's bloom index lacks.
const (
	summarizeEvery   = 5 * time.Second
	summarizeWarning = 10 * time.Minute // of failures
	rangesPerStep    = 256              // about 400,000 rows
)

// keepSummarizing calls summarize, which adds new rows to the bloom indexes, until ctx ends.
func keepSummarizing(ctx context.Context, log *slog.Logger, summarize func(context.Context, int) error) {
	worked := time.Now()
	for {
		if err := summarize(ctx, rangesPerStep); err == nil {
			worked = time.Now()
		} else if ctx.Err() == nil && time.Since(worked) >= summarizeWarning {
			log.WarnContext(ctx, "cannot add rows to a payload bloom index; searches by hash scan them instead", "error", err)
			worked = time.Now()
		}
		if wait.For(ctx, summarizeEvery) != nil {
			return
		}
	}
}

func (l *Ledger) summarize(ctx context.Context, ranges int) (err error) {
	for more := true; more && err == nil; {
		step, cancel := context.WithTimeout(ctx, l.config.StatementTimeout)
		err = l.pool.QueryRow(step, "select dedup_summarize($1)", ranges).Scan(&more)
		cancel()
	}
	return err
}
