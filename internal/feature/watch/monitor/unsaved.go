package monitor

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// UnsavedItems returns a job that exports how many open items are overdue for the items topic. The metric keeps
// its last value if a query fails.
func UnsavedItems(count func(context.Context) (int64, error), interval time.Duration, reg prometheus.Registerer) func(context.Context) {
	g := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "dedup_open_items_unsaved", Help: "Open review items whose records have waited for over 10 minutes to be saved, so that retention can still delete them.",
	})
	reg.MustRegister(g)
	return func(ctx context.Context) {
		poll(ctx, interval, func() {
			if n, err := count(ctx); err == nil {
				g.Set(float64(n))
			}
		})
	}
}
