package cold

import (
	"context"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
)

// EnsureMonths creates missing partitions for this month and the next ahead months, and
// returns the days covered. Concurrent calls are safe.
func (l *Ledger) EnsureMonths(ctx context.Context, ahead int) (headroomDays int, err error) {
	err = l.send(ctx, func(sent context.Context, conn *pgxpool.Conn) error {
		return conn.QueryRow(sent, "select dedup_months($1)", ahead).Scan(&headroomDays)
	})
	if err != nil {
		return 0, l.failed(ctx, "creating future month partitions", err)
	}
	return headroomDays, nil
}

// Maintain calls EnsureMonths now and then periodically until ctx ends, passing the days
// covered to report, if set. Failures are only logged, because registration creates a
// missing month itself. It also adds new rows to the index for searches by payload hash.
func (l *Ledger) Maintain(ctx context.Context, ahead int, every time.Duration, report func(days int)) {
	var summaries sync.WaitGroup
	defer summaries.Wait()
	summaries.Go(func() { keepSummarizing(ctx, l.log, l.summarize) })
	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		days, err := l.EnsureMonths(ctx, ahead)
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			l.log.WarnContext(ctx, "cannot create future month partitions in PostgreSQL; retrying later", "error", err, "in", every)
		case report != nil:
			report(days)
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}
