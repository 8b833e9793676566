package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/internal/dev/rig"
)

// stuckAfter without progress is a fault, not slowness.
const stuckAfter = 2 * time.Minute

// sample is how far a drain is at one moment.
type sample struct {
	at   time.Time
	done int64
	rig.Usage
}

// drain is a process at work on the raw topic.
type drain struct {
	until int64                       // messages at which the drain is complete
	taken func(context.Context) int64 // messages so far; 0: none, or not to be told now
	pid   int
	ended <-chan struct{} // closed when the process ends, which it should not
}

// watch follows the process until all messages are done.
func (d *drain) watch(ctx context.Context, started func()) (samples []sample, err error) {
	moved := time.Now()
	err = rig.Until(ctx, func() (bool, error) {
		select {
		case <-d.ended:
			return false, errors.New("the process ended")
		default:
		}
		done := d.taken(ctx)
		switch last := len(samples) - 1; {
		case done == 0, last >= 0 && done == samples[last].done:
			if time.Since(moved) > stuckAfter {
				return false, fmt.Errorf("no progress for %s at %d of %d messages", stuckAfter, done, d.until)
			}
			return false, nil
		case last < 0:
			started()
		}
		moved = time.Now()
		u, err := rig.UsageOf(d.pid)
		samples = append(samples, sample{moved, done, u})
		return done >= d.until, err
	})
	return samples, err
}

// committed adds up a group's offsets: raw records are produced without
// transactions, so an offset is a count. It is 0 while the group is not there; an
// answer that does not come is asked for again.
func (s *stage) committed(group string) func(context.Context) int64 {
	return func(ctx context.Context) (n int64) {
		told, _ := s.admin.FetchOffsets(ctx, group)
		told.Each(func(o kadm.OffsetResponse) { n += max(o.At, 0) })
		return n
	}
}

// counts are messages by partition.
type counts [partitions]int64

func (c counts) sum() (n int64) {
	for _, of := range c {
		n += of
	}
	return n
}

// offsets are those that a group has committed of a topic; zero where there is
// none, or no answer.
func (s *stage) offsets(ctx context.Context, group, topic string) (at counts) {
	told, err := s.admin.FetchOffsets(ctx, group)
	if err != nil {
		return counts{}
	}
	for n, o := range told[topic] {
		if o.Err == nil && n < partitions {
			at[n] = max(o.At, 0)
		}
	}
	return at
}

// drainWith runs a child until its group has taken all messages, and stops it.
func (s *stage) drainWith(ctx context.Context, group string, p rig.Program, log string, args ...string) (figures, error) {
	return (&drain{until: s.o.messages, taken: s.committed(group)}).run(ctx, p, log, args...)
}

// run starts a child, watches it to the end of the drain, and stops it.
func (d *drain) run(ctx context.Context, p rig.Program, log string, args ...string) (figures, error) {
	child, err := p.Start(log, args...)
	if err != nil {
		return figures{}, err
	}
	d.pid, d.ended = child.PID(), child.Done()
	samples, err := d.watch(ctx, func() {})
	if err != nil {
		_ = child.Kill() // the error that counts is the first
		return figures{}, fmt.Errorf("%w; end of its log:\n%s", err, child.Log())
	}
	return figuresOf(samples), child.Terminate(ctx)
}
