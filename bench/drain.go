package main

import (
	"context"

	"dedupledger/internal/dev/rig"
)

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
	told, err := s.Admin.FetchOffsets(ctx, group)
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

// drainHub starts a filter, watches it to the end of the drain, and stops it.
func drainHub(ctx context.Context, h *rig.Hub, d rig.Drain, env ...string) (figures, error) {
	if err := h.Start("run", env...); err != nil {
		return figures{}, err
	}
	return drainAndStop(ctx, h.Process, d)
}

func drainAndStop(ctx context.Context, p *rig.Process, d rig.Drain) (figures, error) {
	samples, err := d.Watch(ctx, p)
	if err != nil {
		_ = p.Kill() // the error that counts is the first
		return figures{}, err
	}
	return figuresOf(samples), p.Terminate(ctx)
}
