package monitor

import (
	"context"
	"log/slog"
	"time"
)

// Refresh returns a job that calls refresh after each interval, for data that only speeds up
// queries. It skips start-up, when PostgreSQL may be busy with recovery.
func Refresh(refresh func(context.Context) error, interval time.Duration, log *slog.Logger) func(context.Context) {
	return func(ctx context.Context) {
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.After(interval):
			}
			if err := refresh(ctx); err != nil && ctx.Err() == nil {
				log.Debug("cannot refresh a summary; queries read the rows instead", "error", err)
			}
		}
	}
}
