package app

import (
	"context"
	"fmt"

	"dedupledger/internal/config/rollout"
	"dedupledger/internal/feature/watch/health"
	"dedupledger/internal/keys/rules"
)

// Serve runs the API without the filter until ctx ends. It waits for PostgreSQL at
// startup and is then ready while PostgreSQL or Redis responds. Kafka is used only to
// read single records.
func Serve(ctx context.Context, o Options) (err error) {
	a := newApp(o, componentAPI)
	a.ready = health.ForAPI()
	a.ready.RegisterBlockedMetric(a.reg)
	defer a.stop(ctx, &err)
	work, end := a.untilReplaced(ctx)
	defer end(&err)
	if err := a.startServe(work); err != nil {
		if ctx.Err() != nil {
			return nil // stopped during startup
		}
		return err
	}
	a.Log.Info("serving", "fingerprint", a.keyRules.InUse())
	wait := a.delayShutdown(ctx)
	<-work.Done()
	wait()
	a.Log.Info("stopping: finishing in-flight requests")
	return nil
}

// startServe is start without Kafka, in the same order.
func (a *app) startServe(ctx context.Context) error {
	if err := a.openTracing(ctx); err != nil {
		return err
	}
	if err := a.openAuth(ctx); err != nil {
		return err
	}
	addr, err := a.listen(ctx, a.opsHandler())
	if err != nil {
		return err
	}
	a.Log.Info("starting", "version", a.Version, "http", addr.http, "ops", addr.ops)
	set, err := a.compile(ctx)
	if err != nil {
		return err
	}
	if err := a.openCold(ctx, "dedup api rules "+a.keyRules.Fingerprint); err != nil {
		return err
	}
	a.watchPostgres(ctx)
	if err := a.openJournal(ctx); err != nil {
		return err
	}
	if err := a.awaitRules(ctx); err != nil {
		return err
	}
	if err := a.openHot(ctx); err != nil {
		return err
	}
	a.watchRedis(ctx)
	if err := a.openActions(ctx, set); err != nil {
		return err
	}
	if err := a.openAPI(ctx, set); err != nil {
		return err
	}
	a.startPurge(ctx, set)
	a.ready.APIStarted(a.redisTrouble)
	return nil
}

// compile builds the flow rules, their fingerprint and the evaluator of records.
func (a *app) compile(ctx context.Context) (*rules.Set, error) {
	if err := a.awaitPreset(ctx); err != nil {
		return nil, err
	}
	set, err := a.Config.Rules()
	if err != nil {
		return nil, fmt.Errorf("compiling the rules: %w", err)
	}
	if a.keyRules, err = rollout.NewKeyRules(a.Config, set); err != nil {
		return nil, err
	}
	a.keyRules.RegisterMetric(a.reg)
	a.evaluator, err = NewEvaluator(a.Config, set)
	return set, err
}
