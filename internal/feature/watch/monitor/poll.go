package monitor

import (
	"context"
	"time"
)

// poll calls check at once and then every interval, until ctx ends.
func poll(ctx context.Context, interval time.Duration, check func()) {
	for tick := time.Tick(interval); ctx.Err() == nil; {
		check()
		select {
		case <-ctx.Done():
		case <-tick:
		}
	}
}
