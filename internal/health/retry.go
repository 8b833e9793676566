package health

import (
	"context"
	"log/slog"
	"time"
)

// Retry calls try until it succeeds, fails permanently or ctx ends. Meanwhile /readyz
// shows the error under the name what.
func (r *Readiness) Retry(ctx context.Context, log *slog.Logger, what string, try func(context.Context) error, retriable func(error) bool) error {
	said := ""
	for wait := 100 * time.Millisecond; ; wait = min(2*wait, 5*time.Second) {
		err := try(ctx)
		if err == nil {
			r.SetWaiting(what, "")
			return nil
		}
		if ctx.Err() != nil || !retriable(err) {
			return err
		}
		r.SetWaiting(what, err.Error())
		if said != err.Error() {
			said = err.Error()
			log.Warn("waiting for "+what, "error", err)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(wait):
		}
	}
}
