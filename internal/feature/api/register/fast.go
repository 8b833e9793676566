package register

import (
	"context"
	"log/slog"

	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/ledger"
)

// drain copies keys that Redis answered NEW into PostgreSQL. It returns nil unless a
// flow has durability: fast, so other installations need no stream permissions.
func (o *Options) drain(log *slog.Logger) *ledger.Drain {
	if o.Config.FastQueue() == 0 {
		registerDrainMetrics(o.Registry, func() ledger.DrainStats { return ledger.DrainStats{} })
		return nil
	}
	log.Warn("some flows have durability: fast: a key that Redis loses can be NEW again")
	d := ledger.NewDrain(ledger.DrainConfig{Queue: o.Cache, Cold: o.Store, Confirm: o.Tiers.Confirm, Log: log})
	o.OnStop("durability: fast queue", func(ctx context.Context) error { d.Close(ctx); return nil })
	registerDrainMetrics(o.Registry, d.Stats)
	return d
}

// admitScopes preloads the known scopes. Otherwise a process started under load would
// send every request to a cold PostgreSQL pool.
func (o *Options) admitScopes(ctx context.Context, h *ledger.HotCaller) {
	ctx, cancel := context.WithTimeout(ctx, o.Config.Postgres.StatementTimeout)
	defer cancel()
	scopes, err := o.Store.APIScopes(ctx)
	if err != nil {
		o.Log.Warn("cannot preload scopes; the first requests of each fast flow go to PostgreSQL", "error", err)
	}
	for _, scope := range scopes {
		h.Admit(scope)
	}
}

func registerDrainMetrics(reg prometheus.Registerer, stats func() ledger.DrainStats) {
	byOutcome(reg, prometheus.CounterOpts{
		Name: "dedup_fast_calls_total", Help: "Requests with durability: fast that Redis answered NEW or passed to PostgreSQL.",
	}, map[string]func() int64{
		"claimed": func() int64 { return stats().Reserved },
		"full":    func() int64 { return stats().Full },
		"failed":  func() int64 { return stats().Failed },
	})
	byOutcome(reg, prometheus.CounterOpts{
		Name: "dedup_fast_rows_total", Help: "Rows with durability: fast that this process copied to PostgreSQL.",
	}, map[string]func() int64{
		"entered":  func() int64 { return stats().Entered },
		"doubled":  func() int64 { return stats().Doubled },
		"rejected": func() int64 { return stats().Rejected },
	})
	reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "dedup_fast_queue_rows", Help: "Rows with durability: fast not yet in PostgreSQL, across all processes.",
	}, func() float64 { return float64(stats().Queued) }))
}
