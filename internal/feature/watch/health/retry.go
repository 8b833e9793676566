package health

import (
	"context"
	"log/slog"
	"regexp"
	"time"

	"github.com/sethvargo/go-retry"
)

// Retry calls try until it succeeds, fails permanently or ctx ends. Meanwhile /readyz
// shows the error under the name what.
func (r *Readiness) Retry(ctx context.Context, log *slog.Logger, what string, try func(context.Context) error, retriable func(error) bool) error {
	var lastCause string
	var lastLogged time.Time
	backoff := retry.WithCappedDuration(5*time.Second, retry.NewExponential(100*time.Millisecond))
	return retry.Do(ctx, backoff, func(ctx context.Context) error {
		err := try(ctx)
		if err == nil {
			r.SetWaiting(what, "")
			return nil
		}
		if ctx.Err() != nil || !retriable(err) {
			return err
		}
		r.SetWaiting(what, err.Error())
		if cause := numbers.ReplaceAllString(err.Error(), ""); cause != lastCause || time.Since(lastLogged) >= time.Minute {
			lastCause, lastLogged = cause, time.Now()
			log.Warn("waiting for "+what, "error", err, "data_at_risk", false)
		}
		return retry.RetryableError(err)
	})
}

// numbers matches what varies between repeats of one error, such as ports.
var numbers = regexp.MustCompile(`\d+`)
