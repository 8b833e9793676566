package health

import (
	"context"
	"log/slog"
	"time"
)

// retry tries until it works, a failure that time does not mend, or ctx ends.
func (r *Readiness) Retry(ctx context.Context, log *slog.Logger, what string, try func(context.Context) error, mends func(error) bool) error {
	said := ""
	for wait := 100 * time.Millisecond; ; wait = min(2*wait, 5*time.Second) {
		err := try(ctx)
		if err == nil {
			r.SetWaiting(what, "")
			return nil
		}
		if ctx.Err() != nil || !mends(err) {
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
