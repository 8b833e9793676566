package app

import (
	"context"

	"dedupledger/internal/feature/intake"
	"dedupledger/internal/feature/watch/health"
	"dedupledger/internal/keys/decode"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger/cold"
	"dedupledger/processor"
)

func newPlanner(e *decode.Evaluator, set *rules.Set, l *cold.Ledger) *intake.Planner {
	return &intake.Planner{Router: e.Router, Input: e.Input, Rules: set, MaxRecord: e.MaxRecord, Ledger: l}
}

// openSplitStage prepares the stage, if it is configured. It runs only beside a filter, so never
// on a copy, on a former home or under rules that are not active.
func (a *app) openSplitStage(ctx context.Context, set *rules.Set) error {
	metrics := intake.NewMetrics(a.reg)
	status, err := a.splitStatus()
	if status == nil {
		return err
	}
	a.background(ctx, "split lag", func(ctx context.Context) { status.ExportLag(ctx, a.reg, splitLagInterval) })
	if !a.Config.SplitsAnyFlow() {
		a.Log.Warn("no flow has message_level: message, so the split stage passes every batch whole; run dedup init --split")
	}
	k := a.Config.Kafka
	a.split = intake.New(intake.Config{
		Planner: newPlanner(a.evaluator, set, a.cold), Kafka: k, Client: append(a.kafkaOptions(), a.ClientOptions...), Budget: a.fetchBudget,
		ID:        func(i int) string { return processor.TransactionalID(k.SplitGroup(), int(a.number.Load()), i) },
		Positions: preparedPositions{a.cold, a.journal}, Static: a.Config.Processor.StaticMembership, Interval: a.Config.Processor.SplitInterval, Metrics: metrics, Log: a.Log.With("component", "split"),
		FollowRules: func(ctx context.Context) { _ = a.followRules(ctx, pingTimeout) }, // the watcher and the probe report failures
	})
	return nil
}

// splitStatus returns nil without a split stage.
func (a *app) splitStatus() (_ *health.Installation, err error) {
	if a.stage == nil && a.Config.Topics.Intake != "" {
		var end func()
		if a.stage, end, err = health.OpenSplitStage(a.Config, a.evaluator.Router, a.ClientOptions...); err == nil {
			a.stage.Positions, a.stage.LedgerID = a.cold.PartitionStates, a.cold.ID()
			a.cleanup.onStop("split status", func(context.Context) error { end(); return nil })
		}
	}
	return a.stage, err
}
