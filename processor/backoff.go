package processor

import (
	"time"

	"github.com/sethvargo/go-retry"
)

// newBackoff doubles from first up to limit and never stops. Each delay is 50 to
// 100% of its step (75% ± a third), so that sessions do not retry in lockstep.
func newBackoff(first, limit time.Duration) retry.Backoff {
	return retry.WithJitterPercent(33, retry.WithCappedDuration(limit*3/4, retry.NewExponential(first*3/4)))
}
