// Package wait has pauses and polling loops that end with their context.
package wait

import (
	"context"
	"iter"
	"time"
)

// For waits for d. If ctx ends first, it returns the cause.
func For(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(d):
		return nil
	}
}

// Ticks yields after each interval until ctx ends. The time that the loop's body takes is part
// of the interval.
func Ticks(ctx context.Context, interval time.Duration) iter.Seq[time.Time] {
	return func(yield func(time.Time) bool) {
		for tick := time.Tick(interval); ; {
			select {
			case <-ctx.Done():
				return
			case now := <-tick:
				if !yield(now) {
					return
				}
			}
		}
	}
}

// Until calls done at once and then at each interval, until it returns true or an error. If ctx
// ends first, it returns the cause.
func Until(ctx context.Context, interval time.Duration, done func() (bool, error)) error {
	for tick := time.Tick(interval); ; {
		if yes, err := done(); yes || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-tick:
		}
	}
}
