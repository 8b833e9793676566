package processor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

// An activation can select further topics, and give a topic another tenant, flow or clean topic. A
// session keeps the routes that it was opened with, so all sessions are then reopened.

// errRerouted cancels a batch, and ends the sessions, because their routes are outdated.
var errRerouted = fmt.Errorf("processor: the entries of topics.ids have changed: %w", context.Canceled)

// routesEvery is how often the routes are compared.
const routesEvery = 50 * time.Millisecond

// rerouted reports whether the sessions' routes are outdated. None may register a batch then:
//
//	an activation gives a topic another ID and tenant, and fences its partitions
//	the session prepares the ledger, takes the new ID, and starts the partitions again
//	it keys a record with the new ID in the old tenant, where another tenant's record has that ID
func (p *Processor) rerouted() bool {
	routes := p.routes.Load()
	return routes != nil && routes != p.cfg.Router.Now()
}

// underRoutes runs the sessions until the routes change, and then returns errRerouted.
func (p *Processor) underRoutes(stop, work context.Context) error {
	p.routes.Store(p.cfg.Router.Now())

	ctx, cancel := context.WithCancelCause(stop)
	var watcher sync.WaitGroup
	watcher.Go(func() { cancel(p.awaitReroute(ctx)) })
	err := p.underSlot(ctx, work)
	cancel(nil)
	watcher.Wait()

	if err != nil || stop.Err() != nil || !errors.Is(context.Cause(ctx), errRerouted) {
		return err
	}
	p.cfg.Log.Info("the activated entries of topics.ids have changed; reopening the sessions")
	return errRerouted
}

// awaitReroute returns errRerouted, or nil once ctx has ended.
func (p *Processor) awaitReroute(ctx context.Context) error {
	t := time.NewTicker(routesEvery)
	defer t.Stop()
	for !p.rerouted() {
		select {
		case <-ctx.Done():
			return nil
		case <-t.C:
		}
	}
	return errRerouted
}

// sessionConfig returns the configuration with the routes of the running sessions.
func (p *Processor) sessionConfig() *Config {
	cfg := p.cfg
	cfg.Router = cmp.Or(p.routes.Load(), cfg.Router)
	return &cfg
}
