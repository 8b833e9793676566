package rig

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// StuckAfter without progress is a fault, not slowness.
const StuckAfter = 2 * time.Minute

// Sample is how far a drain is at one moment.
type Sample struct {
	At   time.Time
	Done int64
	Usage
}

// Drain is a process's work on a backlog.
type Drain struct {
	Records int64                                // at which it is complete
	Done    func(context.Context) (int64, error) // records so far
	Began   func()                               // if set, it is called before the first sample
}

// Watch follows a process until the drain is complete. It takes a sample whenever the process has
// got further, and leaves it running.
func (d Drain) Watch(ctx context.Context, p *Process) ([]Sample, error) {
	samples, err := d.WatchPID(ctx, p.PID(), p.Done())
	if err != nil {
		return nil, fmt.Errorf("%w; end of its log:\n%s", err, p.Log())
	}
	return samples, nil
}

// WatchPID is Watch for any process. It fails once ended is closed.
func (d Drain) WatchPID(ctx context.Context, pid int, ended <-chan struct{}) (samples []Sample, err error) {
	var last int64
	moved := time.Now()
	err = Until(ctx, func() (bool, error) {
		select {
		case <-ended:
			return false, errors.New("the process ended")
		default:
		}

		done, err := d.Done(ctx)
		switch {
		case err != nil:
			return false, err
		case done <= last && time.Since(moved) > StuckAfter:
			return false, fmt.Errorf("no progress for %s at %d of %d records", StuckAfter, last, d.Records)
		case done <= last:
			return false, nil
		case last == 0 && d.Began != nil:
			d.Began()
		}

		last = done
		moved = time.Now()
		used, err := UsageOf(pid)
		samples = append(samples, Sample{At: moved, Done: done, Usage: used})
		return done >= d.Records, err
	})
	return samples, err
}

// Committing is the drain of a group that is to commit so many records.
func (s *Stage) Committing(group string, records int64) Drain {
	return Drain{Records: records, Done: func(ctx context.Context) (int64, error) { return s.Committed(ctx, group), nil }}
}

// Counting is the drain of a hub whose ledger is to count so many records. It also suits a hub that
// splits, where the markers of transactions take offsets.
func (h *Hub) Counting(records int64) Drain { return Drain{Records: records, Done: h.Counted} }

// WithPostgres returns a drain that keeps PostgresCPU up to date, so that backends which end meanwhile count.
func (h *Hub) WithPostgres(d Drain) Drain {
	done := d.Done
	d.Done = func(ctx context.Context) (int64, error) {
		if _, err := h.PostgresCPU(ctx); err != nil {
			return 0, err
		}
		return done(ctx)
	}
	return d
}
