package app

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/base/wait"
	"dedupledger/internal/feature/purge"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger/cold"
)

// startPurge runs the purge from when a flow in use sets purge_after. A filter also reports its group's lag.
func (a *app) startPurge(ctx context.Context, set *rules.Set) {
	store := cold.PurgeStore{Ledger: a.cold}
	log := a.Log.With("component", "purge")
	job := purge.NewJob(store, set, a.reg, log) // its metrics exist in any case
	a.background(ctx, "purge", func(ctx context.Context) {
		if awaitPurgeRule(ctx, set) {
			job.Run(ctx)
		}
	})
	if a.component != componentFilter {
		return
	}
	a.background(ctx, "lag watch of the purge", func(ctx context.Context) {
		if !awaitPurgeRule(ctx, set) {
			return
		}
		opts := slices.Concat(a.kafkaOptions(), []kgo.Opt{kgo.ClientID("dedup-ledger-purge")}, a.ClientOptions)
		cl, err := kgo.NewClient(opts...)
		if err != nil {
			log.Error("nothing is purged, because the lag cannot be checked", "error", err)
			return
		}
		defer cl.Close()
		w := &purge.LagWatch{
			Positions: store, Kafka: kadm.NewClient(cl), Reader: append(opts, a.fetchBudget.Options()...),
			Group: a.Config.Kafka.Group, IsRaw: a.evaluator.Router.IsRaw, Log: log,
		}
		w.Run(ctx, min(purge.Interval(set), 30*time.Second))
	})
}

// awaitPurgeRule returns false if ctx ends first.
func awaitPurgeRule(ctx context.Context, set *rules.Set) bool {
	for !set.Purges() {
		if wait.For(ctx, rulesInterval) != nil {
			return false
		}
	}
	return true
}
