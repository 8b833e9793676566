package register

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/google/uuid"
	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/internal/config"
	"dedupledger/ledger"
)

// An early flush starts at so many buffered duplicates, or keys. Larger flushes cost PostgreSQL less
// overall, but on a small server they take a core from the requests until calls to Redis time out.
const earlyFlush, earlyKeys = 2000, 80

// A flush costs PostgreSQL as much as 40 further keys. If keys come more slowly than this, one flush
// a second is short enough, and disturbs fewer requests than many small ones.
const earlyWithin = 80 * time.Millisecond

// Store is PostgreSQL.
type Store interface {
	ledger.Caller
	ledger.DuplicateCounter
	ledger.Withdrawer
	ledger.Drainer
	ledger.LiveReader
	ledger.CacheOutdater
	ID() uuid.UUID
	APIScopes(ctx context.Context) ([]string, error)
}

// Cache is Redis.
type Cache interface {
	ledger.CacheReader
	ledger.TierCache
	ledger.Queue
}

// Options are the dependencies of Start.
type Options struct {
	Config   *config.Config
	Store    Store
	Cache    Cache // nil without Redis
	Tiers    *ledger.Tiers
	Observe  func(tier string, took time.Duration, err error)
	Registry prometheus.Registerer
	Log      *slog.Logger
	// OnStop adds a shutdown step. The steps must run in reverse order.
	OnStop func(name string, stop func(context.Context) error)
}

// Caller registers and looks up keys, sharing one connection budget.
type Caller struct {
	*ledger.HotCaller
	store fairStore
}

// Lookup returns the live row of each key. fresh bypasses the cache.
func (c *Caller) Lookup(ctx context.Context, keys []ledger.LiveKey, fresh bool) ([]ledger.LiveRow, error) {
	return c.Live(ctx, c.store, keys, fresh)
}

// Running returns how long the ledger scope's own statement has been running, or 0.
func (c *Caller) Running(scope string) time.Duration { return c.store.slots.HeldFor(scope) }

// Start builds the registration path. Its shutdown steps flush the duplicates that
// Redis answered, so they must run before the tiers close.
func Start(ctx context.Context, o *Options) (*Caller, *Undelivered) {
	store := newFairStore(o.Store, o.Config.Postgres.Pool.Max)
	o.Store = store
	log := o.Log.With("component", "api")

	// Registered first, so it runs last: while Redis is down, it takes all the time that is left.
	var h *ledger.HotCaller
	o.OnStop("tombstone retry queue", func(ctx context.Context) error { return h.Close(ctx) })

	var counter ledger.DuplicateCounter = o.Store
	drain := o.drain(log)
	if drain != nil {
		counter = drain.Ahead(counter)
	}
	repeats := ledger.NewDuplicateBuffer(ledger.DuplicateBufferConfig{
		Early: earlyFlush, EarlyKeys: earlyKeys, EarlyWithin: earlyWithin,
		Cold: counter, Confirm: o.Tiers.Confirm, Keep: o.Config.Sightings.KeepPerKey, Log: log, Wait: o.Config.HTTP.CallTimeout / 4,
	})
	o.OnStop("repeats that Redis answered", repeats.Close)
	h = ledger.NewHotCaller(ledger.HotCallerConfig{
		Next: ledger.NewBatcher(ledger.BatcherConfig{Next: &measuredCaller{next: o.Store, observe: o.Observe}, Timeout: o.Config.HTTP.CallTimeout}),
		Hot:  o.Cache, Duplicates: repeats, Drain: drain, Withdraw: o.Store, Tombs: o.Cache, Outdate: o.Store, Confirm: o.Tiers.Confirm,
		Observe: func(took time.Duration, _, _ int, err error) { o.Observe(ledger.TierHot, took, err) },
	})
	registerDuplicateMetrics(o.Registry, repeats, h)
	if drain != nil {
		o.admitScopes(ctx, h)
	}
	u := newUndelivered(h, o.Store.ID(), o.Config.HTTP.CallTimeout, log)
	o.OnStop("undelivered registrations", u.close)
	byOutcome(o.Registry, prometheus.CounterOpts{
		Name: "dedup_undelivered_total", Help: "Failed requests without an attempt whose row was withdrawn, or that the full queue dropped.",
	}, map[string]func() int64{"withdrawn": u.withdrawn.Load, "dropped": u.dropped.Load})
	return &Caller{h, store}, u
}

// measuredCaller records PostgreSQL calls in the metrics.
type measuredCaller struct {
	next    ledger.Caller
	observe func(tier string, took time.Duration, err error)
}

// RegisterRequests implements ledger.Caller.
func (o *measuredCaller) RegisterRequests(ctx context.Context, calls []ledger.Request) (*ledger.Response, error) {
	start := time.Now()
	answer, err := o.next.RegisterRequests(ctx, calls)
	if !errors.Is(err, ledger.ErrLocked) { // no failure: the requests follow scope by scope
		o.observe(ledger.TierCold, time.Since(start), err)
	}
	return answer, err
}
