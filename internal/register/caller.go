package register

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/internal/config"
	"dedupledger/ledger"
)

// earlyRepeats do not wait for their second. Fewer at a time cost PostgreSQL more in all.
const earlyRepeats = 2000

// Store is PostgreSQL.
type Store interface {
	ledger.Caller
	ledger.Repeater
	ledger.Withdrawer
	ledger.Drainer
	APIScopes(ctx context.Context) ([]string, error)
}

// Cache is Redis.
type Cache interface {
	ledger.Recaller
	ledger.Rememberer
	ledger.Queue
}

// Options are the dependencies of Start.
type Options struct {
	Config   *config.Config
	Store    Store
	Cache    Cache
	Tiers    *ledger.Tiers
	Observe  func(tier string, took time.Duration, err error)
	Registry prometheus.Registerer
	Log      *slog.Logger
	// OnStop adds a shutdown step. The steps must run in reverse order.
	OnStop func(name string, stop func(context.Context) error)
}

// calls answers the API: SEEN by Redis where that can tell, all else by PostgreSQL,
// those of one ledger scope together. Facts of what is committed go to Redis. At a
// stop what Redis answered is counted before its parts are closed.
func Start(ctx context.Context, o *Options) *ledger.HotCaller {
	log := o.Log.With("component", "api")
	var counter ledger.Repeater = o.Store
	drain := o.drain(log)
	if drain != nil {
		counter = drain.Ahead(counter)
	}
	repeats := ledger.NewRepeats(ledger.RepeatsConfig{
		Early: earlyRepeats, Cold: counter, Confirm: o.Tiers.Confirm, Keep: o.Config.Sightings.KeepPerKey, Log: log, Wait: o.Config.HTTP.CallTimeout / 4,
	})
	o.OnStop("repeats that Redis answered", repeats.Close)
	h := ledger.NewHotCaller(ledger.HotCallerConfig{
		Next: timely{ledger.NewGatherer(ledger.GatherConfig{Next: &observed{next: o.Store, observe: o.Observe}, Timeout: o.Config.HTTP.CallTimeout})},
		Hot:  o.Cache, Repeats: repeats, Drain: drain, Withdraw: o.Store, Tombs: o.Cache, Confirm: o.Tiers.Confirm,
		Observe: func(took time.Duration, _, _ int, err error) { o.Observe(ledger.TierHot, took, err) },
	})
	o.OnStop("closed rows for Redis", h.Close)
	showRepeats(o.Registry, repeats, h)
	if drain != nil {
		o.admitScopes(ctx, h)
	}
	return h
}

// observed is PostgreSQL with its calls in the metrics.
type observed struct {
	next    ledger.Caller
	observe func(tier string, took time.Duration, err error)
}

// Call is ledger.Caller.
func (o *observed) Call(ctx context.Context, calls []ledger.Call) (*ledger.CallAnswer, error) {
	start := time.Now()
	answer, err := o.next.Call(ctx, calls)
	o.observe(ledger.TierCold, time.Since(start), err)
	return answer, err
}

// timely answers when its caller's time is over. A statement that was sent is never
// cancelled, so PostgreSQL may keep it longer than that. It stands behind what Redis
// answers: of a batch that is answered, whatever PostgreSQL keeps.
type timely struct{ next ledger.Caller }

// Call is ledger.Caller.
func (b timely) Call(ctx context.Context, calls []ledger.Call) (*ledger.CallAnswer, error) {
	type outcome struct {
		answer *ledger.CallAnswer
		err    error
	}
	done := make(chan outcome, 1)
	go func() {
		answer, err := b.next.Call(ctx, calls)
		done <- outcome{answer, err}
	}()
	select {
	case o := <-done:
		return o.answer, o.err
	case <-ctx.Done():
		return nil, fmt.Errorf("registering calls: %w: %w", ledger.ErrUnavailable, context.Cause(ctx))
	}
}
