package demo

import (
	"context"
	"time"
)

// pollInterval is the pause between two checks.
const pollInterval = 5 * time.Millisecond

// await polls until the check returns true or an error. If ctx ends first, it
// returns the cause.
func await(ctx context.Context, ask func() (bool, error)) error {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for {
		yes, err := ask()
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if yes || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-tick.C:
		}
	}
}
