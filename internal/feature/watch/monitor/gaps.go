package monitor

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// Gaps exports how many offsets lie in unacknowledged gaps.
type Gaps struct {
	Count    func(context.Context) (byTopic map[string]int64, err error)
	Interval time.Duration
	Registry prometheus.Registerer
}

// Run polls until ctx ends. The metric keeps its last value if a query fails.
func (m *Gaps) Run(ctx context.Context) {
	g := promauto.With(m.Registry).NewGaugeVec(prometheus.GaugeOpts{
		Name: "dedup_gap_records_unacknowledged", Help: "Raw topic offsets in unacknowledged gaps.",
	}, []string{"topic"})
	poll(ctx, m.Interval, func() {
		if open, err := m.Count(ctx); err == nil {
			for topic, n := range open {
				g.WithLabelValues(topic).Set(float64(n))
			}
		}
	})
}
