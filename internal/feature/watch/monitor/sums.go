package monitor

import (
	"context"
	"log/slog"
	"time"

	"dedupledger/internal/base/wait"
)

// Sums returns a job that calls sum after each interval. It skips start-up, when
// PostgreSQL may be busy with recovery.
func Sums(sum func(context.Context) error, interval time.Duration, log *slog.Logger) func(context.Context) {
	return func(ctx context.Context) {
		for wait.For(ctx, interval) == nil {
			if err := sum(ctx); err != nil && ctx.Err() == nil {
				log.Debug("cannot refresh the sums; the console reads the rows instead", "error", err)
			}
		}
	}
}
