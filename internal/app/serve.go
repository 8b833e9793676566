package app

import (
	"context"
	"fmt"

	"dedupledger/internal/health"
	"dedupledger/internal/rollout"
	"dedupledger/internal/rules"
)

// Serve serves the API without the filter until ctx ends: it opens PostgreSQL and
// Redis; Kafka only to read a record whose place is named. It waits for PostgreSQL as
// Run does, and then is ready as long as either answers.
func Serve(ctx context.Context, o Options) (err error) {
	a := newApp(o, componentAPI)
	a.ready = health.ForAPI()
	a.ready.RegisterBlockedMetric(a.reg)
	defer a.stop(ctx, &err)
	if err := a.startServe(ctx); err != nil {
		if ctx.Err() != nil {
			return nil // told to stop while starting
		}
		return err
	}
	a.Log.Info("serving", "fingerprint", a.making.Fingerprint)
	<-ctx.Done()
	a.Log.Info("stopping: requests in hand are answered first")
	return nil
}

// startServe is start without Kafka, in the same order.
func (a *app) startServe(ctx context.Context) error {
	set, err := a.compile()
	if err != nil {
		return err
	}
	door, err := a.openDoor(ctx)
	if err != nil {
		return err
	}
	addr, err := a.listen(ctx)
	if err != nil {
		return err
	}
	a.Log.Info("starting", "version", a.Version, "http", addr.http, "ops", addr.ops)
	if err := a.openCold(ctx, "dedup api rules "+a.making.Fingerprint); err != nil {
		return err
	}
	a.watchPostgres(ctx)
	if err := a.awaitRules(ctx); err != nil {
		return err
	}
	if err := a.openHot(); err != nil {
		return err
	}
	a.watchRedis(ctx)
	if err := a.openAPI(ctx, door, set); err != nil {
		return err
	}
	a.ready.APIStarted(a.hot.Trouble)
	return nil
}

// compile makes of the configuration what applies to messages.
func (a *app) compile() (*rules.Set, error) {
	set, err := a.Config.Rules()
	if err != nil {
		return nil, fmt.Errorf("compiling the rules: %w", err)
	}
	if a.making, err = rollout.NewKeyRules(a.Config, set); err != nil {
		return nil, err
	}
	a.making.RegisterMetric(a.reg)
	return set, nil
}
