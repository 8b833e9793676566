package app

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dedupledger/internal/rules"
)

const (
	// pingEvery and pingTimeout are of the look at PostgreSQL that /readyz tells of.
	pingEvery   = time.Second
	pingTimeout = 2 * time.Second
)

// Serve serves the API without the filter until ctx ends: it opens PostgreSQL and
// Redis; Kafka only to read a record whose place is named. It waits for PostgreSQL as
// Run does, and then is ready as long as either answers.
func Serve(ctx context.Context, o Options) (err error) {
	a := newApp(o, componentAPI)
	a.ready = newServeReadiness()
	a.ready.showBlocked(a.reg)
	defer a.stop(ctx, &err)
	if err := a.startServe(ctx); err != nil {
		if ctx.Err() != nil {
			return nil // told to stop while starting
		}
		return err
	}
	a.Log.Info("serving", "fingerprint", a.making.fingerprint)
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
	if err := a.openCold(ctx, "dedup api rules "+a.making.fingerprint); err != nil {
		return err
	}
	if err := a.awaitRules(ctx); err != nil {
		return err
	}
	if err := a.openHot(); err != nil {
		return err
	}
	a.watchRedis(ctx)
	a.beside(ctx, "look at PostgreSQL", a.watchCold)
	if err := a.openAPI(ctx, door, set); err != nil {
		return err
	}
	a.ready.serve(a.hot.Trouble)
	return nil
}

// compile makes of the configuration what applies to messages.
func (a *app) compile() (*rules.Set, error) {
	set, err := a.Config.Rules()
	if err != nil {
		return nil, fmt.Errorf("compiling the rules: %w", err)
	}
	if a.making, err = newMaking(a.Config, set); err != nil {
		return nil, err
	}
	a.configInfo()
	return set, nil
}

// watchCold notes whether PostgreSQL answers: /readyz itself looks at no store.
func (a *app) watchCold(ctx context.Context) {
	tick := time.NewTicker(pingEvery)
	defer tick.Stop()
	for {
		if err := a.ping(ctx); ctx.Err() == nil {
			a.ready.cold(err)
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

func (a *app) ping(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, pingTimeout, errors.New("no answer within "+pingTimeout.String()))
	defer cancel()
	return a.cold.Ping(ctx)
}
