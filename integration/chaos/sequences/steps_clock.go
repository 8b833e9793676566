package main

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
)

// recordClockRule changes no verdict of the model, because no window ends during a run. The
// purge runs every second and must find nothing to delete.
const recordClockRule = `{match: "*:{keyed,strict,dated,invoice}", window_clock: record, purge_after: 1s}`

// clock moves the flows to the records' clock with a purge, or back.
func (r *run) clock(ctx context.Context, s step) error {
	if err := r.stop(ctx); err != nil {
		return err
	}
	r.recordClock = s.variant == "record"
	if err := r.configure(); err != nil {
		return err
	}
	return r.activate(ctx, step{})
}

// withWindows adds briefRule to a list of rules, and recordClockRule if it is in use.
func (r *run) withWindows(rules string) string {
	rules = strings.TrimSuffix(rules, "]") + ", " + briefRule
	if r.recordClock {
		rules += ", " + recordClockRule
	}
	return rules + "]"
}

// withRecordClock moves every other seed to the records' clock early on, and some of them back
// later. No release has the setting, so these steps are drawn apart.
func withRecordClock(seed uint64, q sequence) sequence {
	if seed%2 == 0 {
		return q
	}
	rng := rand.New(rand.NewPCG(seed, 2))
	clock, _ := operationNamed("clock")
	if rng.IntN(3) == 0 {
		q = slices.Insert(q, len(q)-rng.IntN(len(q)/3+1), step{operation: clock, variant: "ledger"})
	}
	return slices.Insert(q, min(len(q), 1+rng.IntN(len(q)/3+1)), step{operation: clock, variant: "record"})
}
