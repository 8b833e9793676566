package monitor

import (
	"fmt"
	"sync"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

// TestMetricsOfOneFilterAfterTheOther: the next one's collectors have the names of
// the last one's.
func TestMetricsOfOneFilterAfterTheOther(t *testing.T) {
	t.Parallel()
	reg := prometheus.NewRegistry()
	for range 2 {
		l := &ScopedRegisterer{Registerer: reg}
		l.MustRegister(prometheus.NewCounter(prometheus.CounterOpts{Name: "dedup_x_total"}))
		require.Panics(t, func() { l.MustRegister(prometheus.NewCounter(prometheus.CounterOpts{Name: "dedup_x_total"})) })
		var wg sync.WaitGroup // as sessions do
		for i := range 8 {
			wg.Go(func() {
				l.MustRegister(prometheus.NewCounter(prometheus.CounterOpts{Name: fmt.Sprintf("dedup_y%d_total", i)}))
			})
		}
		wg.Wait()
		all, err := reg.Gather()
		require.NoError(t, err)
		require.Len(t, all, 9)
		l.UnregisterAll()
	}
	all, err := reg.Gather()
	require.NoError(t, err)
	require.Empty(t, all)
}
