package register

import (
	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/ledger"
)

// registerDuplicateMetrics exports the duplicate buffer and the tombstone retry queue.
func registerDuplicateMetrics(reg prometheus.Registerer, r *ledger.DuplicateBuffer, h *ledger.HotCaller) {
	byOutcome(reg, prometheus.CounterOpts{
		Name: "dedup_hot_repeats_total", Help: "API duplicates answered from Redis, by outcome.",
	}, map[string]func() int64{
		"answered": func() int64 { return r.Stats().Answered },
		"counted":  func() int64 { return r.Stats().Flushed },
		"lost":     func() int64 { return r.Stats().Lost },
		"full":     func() int64 { return r.Stats().Full },
	})
	reg.MustRegister(
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "dedup_hot_repeat_flush_errors_total", Help: "Failed writes of duplicate counts to PostgreSQL.",
		}, func() float64 { return float64(r.Stats().Failed) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "dedup_hot_repeats_held", Help: "Buffered duplicate entries not yet written to PostgreSQL.",
		}, func() float64 { return float64(r.Stats().Lines) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "dedup_hot_tombstones_waiting", Help: "Tombstones of withdrawn keys waiting to be written to Redis.",
		}, func() float64 { return float64(h.PendingTombstones()) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "dedup_hot_tombstones_dropped_total", Help: "Tombstones of withdrawn keys dropped before reaching Redis.",
		}, func() float64 { return float64(h.DroppedTombstones()) }),
	)
}

// byOutcome exports counts as one counter with an outcome label.
func byOutcome(reg prometheus.Registerer, opts prometheus.CounterOpts, counts map[string]func() int64) {
	for outcome, count := range counts {
		opts.ConstLabels = prometheus.Labels{"outcome": outcome}
		reg.MustRegister(prometheus.NewCounterFunc(opts, func() float64 { return float64(count()) }))
	}
}
