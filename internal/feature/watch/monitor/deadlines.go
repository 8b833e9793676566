package monitor

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/internal/feature/actions/deadline"
)

// Deadlines returns a job that exports how long each tenant's most urgent review item can still be
// sent. The metric keeps its last value if a query fails.
func Deadlines(c *deadline.Calculator, interval time.Duration, reg prometheus.Registerer) func(context.Context) {
	g := prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "dedup_open_items_deadline_seconds", Help: "Time until Kafka may delete the payload of an open review item; negative once that has passed.",
	}, []string{"tenant", "kind"})
	reg.MustRegister(g)
	return func(ctx context.Context) {
		poll(ctx, interval, func() {
			if s, err := c.Summarize(ctx, time.Now()); err == nil {
				setSeries(g, deadlineSeries(s.Earliest, time.Now()))
			}
		})
	}
}

// deadlineSeries gives the most urgent queues their own series. Those past their deadline come last.
func deadlineSeries(earliest map[deadline.Queue]time.Time, now time.Time) map[[2]string]int64 {
	series := map[[2]string]int64{}
	queues := slices.SortedFunc(maps.Keys(earliest), func(a, b deadline.Queue) int { return earliest[a].Compare(earliest[b]) })
	past := max(0, slices.IndexFunc(queues, func(q deadline.Queue) bool { return earliest[q].After(now) }))
	for i, q := range slices.Concat(queues[past:], queues[:past]) {
		labels := [2]string{q.Tenant, q.Kind}
		if i >= maxQueues {
			labels[0] = otherLabel
		}
		if _, taken := series[labels]; !taken {
			series[labels] = int64(earliest[q].Sub(now).Seconds())
		}
	}
	return series
}
