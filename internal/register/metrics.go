package register

import (
	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/ledger"
)

// registerDuplicateMetrics exports the duplicate buffer and the tombstone retry queue.
func registerDuplicateMetrics(reg prometheus.Registerer, r *ledger.Repeats, h *ledger.HotCaller) {
	byOutcome(reg, prometheus.CounterOpts{
		Name: "dedup_hot_repeats_total", Help: "Repeats that Redis answered to callers, by what became of them.",
	}, map[string]func() int64{
		"answered": func() int64 { return r.Stats().Answered },
		"counted":  func() int64 { return r.Stats().Flushed },
		"lost":     func() int64 { return r.Stats().Lost },
		"full":     func() int64 { return r.Stats().Full },
	})
	reg.MustRegister(
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "dedup_hot_repeat_flush_errors_total", Help: "Attempts to count repeats in PostgreSQL that failed.",
		}, func() float64 { return float64(r.Stats().Failed) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "dedup_hot_repeats_held", Help: "Lines of repeats that PostgreSQL has not counted yet.",
		}, func() float64 { return float64(r.Stats().Lines) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "dedup_hot_tombstones_waiting", Help: "Rows that were withdrawn of which Redis was not told yet.",
		}, func() float64 { return float64(h.Graves()) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "dedup_hot_tombstones_dropped_total", Help: "Rows that were withdrawn of which Redis will not be told.",
		}, func() float64 { return float64(h.GravesDropped()) }),
	)
}

// byOutcome exports counts as one counter with an outcome label.
func byOutcome(reg prometheus.Registerer, opts prometheus.CounterOpts, counts map[string]func() int64) {
	for outcome, count := range counts {
		opts.ConstLabels = prometheus.Labels{"outcome": outcome}
		reg.MustRegister(prometheus.NewCounterFunc(opts, func() float64 { return float64(count()) }))
	}
}
