package cold

import (
	"context"
	"time"
)

// A search by payload hash scans the rows that their month's bloom index lacks.
const (
	summarizeEvery = 5 * time.Second
	rangesPerStep  = 256 // about 400,000 rows
)

// keepSummarizing adds new rows to the bloom indexes until ctx ends.
func (l *Ledger) keepSummarizing(ctx context.Context) {
	for {
		if err := l.summarize(ctx, rangesPerStep); err != nil && ctx.Err() == nil {
			l.log.DebugContext(ctx, "cannot add rows to a payload bloom index; searches scan them instead", "error", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(summarizeEvery):
		}
	}
}

func (l *Ledger) summarize(ctx context.Context, ranges int) (err error) {
	for more := true; more && err == nil; {
		step, cancel := context.WithTimeout(ctx, l.config.StatementTimeout)
		err = l.pool.QueryRow(step, "select dedup_summarize_1($1)", ranges).Scan(&more)
		cancel()
	}
	return err
}
