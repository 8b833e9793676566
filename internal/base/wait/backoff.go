package wait

import (
	"time"

	"github.com/sethvargo/go-retry"
)

// AtMost stops backoff once limit has passed from now. Unlike a context's timeout,
// it does not interrupt an attempt that is running.
func AtMost(limit time.Duration, backoff retry.Backoff) retry.Backoff {
	deadline := time.Now().Add(limit)
	return func(attempt uint64) (time.Duration, bool) {
		left := time.Until(deadline)
		next, stop := backoff(attempt)
		return min(next, left), stop || left <= 0
	}
}
