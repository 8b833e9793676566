package demo

import (
	"cmp"
	"context"
	"time"

	"dedupledger/internal/base/wait"
)

// pollInterval is the pause between two checks.
const pollInterval = 5 * time.Millisecond

// await polls until the check returns true or an error. If ctx ends first, it
// returns the cause.
func await(ctx context.Context, ask func() (bool, error)) error {
	err := wait.Until(ctx, pollInterval, ask)
	return cmp.Or(context.Cause(ctx), err)
}
