package main

import (
	"context"
	"math/rand/v2"
	"slices"
)

// brief is a flow whose window ends within a run. All its records have the run's start as their
// timestamp, as if they had waited in raw since then. Lag changes no verdict, so the model is that of keyed.
const (
	brief     = "brief"
	briefRule = `{match: "*:brief", window: 1s}`
)

// outage stops the filter until each window of the flow brief has ended.
func (r *run) outage(ctx context.Context, _ step) error {
	if err := r.stop(ctx); err != nil {
		return err
	}
	return until(ctx, func() (ended bool, err error) {
		if err := r.connect(ctx); err != nil {
			return false, err
		}
		err = r.db.QueryRow(ctx, `select not exists (
			select from dedup_ledger where expires_at > now() and expires_at <= first_seen_at + interval '1 s')`).Scan(&ended)
		return ended, err
	})
}

// withOutages moves one message of every third seed to the flow brief, and puts an outage before
// each of its later records.
func withOutages(seed uint64, q sequence) sequence {
	rng := rand.New(rand.NewPCG(seed, 6))
	first := slices.IndexFunc(q, func(s step) bool { return s.sends() && slices.Contains(flows, s.message.flow) })
	if rng.IntN(3) > 0 || first < 0 {
		return q
	}

	replaced := q[first].message
	var changed sequence
	for i, s := range q {
		if s.message == replaced {
			s.message.flow = brief
			if s.sends() && i > first {
				changed = append(changed, stepOf("outage", ""))
			}
		}
		changed = append(changed, s)
	}
	return changed
}
