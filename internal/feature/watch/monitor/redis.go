package monitor

import (
	"context"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// RedisStats is what Redis reports about its memory.
type RedisStats struct {
	UsedBytes, EvictedKeys int64
	Policy                 string // maxmemory-policy
	Evicts                 bool
}

// Redis probes Redis, even while there is no traffic, and exports its memory use.
type Redis struct {
	Check    func(context.Context) error
	Stats    func(context.Context) (RedisStats, error)
	Interval time.Duration
	Registry prometheus.Registerer
	Log      *slog.Logger
}

// Run polls until ctx ends.
func (m *Redis) Run(ctx context.Context) {
	evicted := prometheus.NewGauge(prometheus.GaugeOpts{Name: "dedup_redis_evicted_keys", Help: "Keys that Redis evicted, from INFO."})
	memory := prometheus.NewGauge(prometheus.GaugeOpts{Name: "dedup_redis_memory_bytes", Help: "Memory that Redis uses, from INFO."})
	m.Registry.MustRegister(evicted, memory)
	policy := ""
	poll(ctx, m.Interval, func() {
		if err := m.Check(ctx); err != nil {
			m.Log.Debug("Redis check failed", "error", err) // the circuit breaker logs outages
		}
		if st, err := m.Stats(ctx); err == nil {
			evicted.Set(float64(st.EvictedKeys))
			memory.Set(float64(st.UsedBytes))
			if st.Evicts && st.Policy != policy {
				m.Log.Warn("Redis may evict cache entries, which sends more requests to PostgreSQL", "maxmemory_policy", st.Policy)
			}
			policy = st.Policy
		}
	})
}
