package app

import (
	"context"
	"time"

	"dedupledger/internal/feature/watch/tracing"
)

// traceFlush keeps an unresponsive receiver from delaying a shutdown.
const traceFlush = 2 * time.Second

// openTracing runs first, so that it stops last and exports the final spans.
func (a *app) openTracing(ctx context.Context) error {
	hooks, stop, err := tracing.Start(ctx, a.Config, a.Version, a.Log.With("component", "tracing"))
	if err != nil {
		return err
	}
	a.trace = hooks
	a.cleanup.onStop("tracing", func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, traceFlush)
		defer cancel()
		stop(ctx)
		return nil
	})
	return nil
}
