//go:build long

package integration

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestFastWithoutAStore: without PostgreSQL Redis answers until its queue is full, and a
// process that never saw those calls drains it; without Redis calls are strict.
func TestFastWithoutAStore(t *testing.T) {
	t.Parallel()
	pg := ownPostgres(t)
	server, _ := ownRedis(t)
	b := newBundle(t, setup{Flows: fastFlows, Postgres: pg, Redis: server.Addr()})
	f := b.serve(t, "DEDUP_REDIS_FAST_QUEUE=20")
	require.Equal(t, "NEW cold", f.fast(t, "first", nil))
	require.NoError(t, pg.Stop(t.Context()))
	for i := range 20 {
		require.Equal(t, "NEW hot", f.fast(t, fmt.Sprint("k", i), nil))
	}
	require.Equal(t, "SEEN 1 hot", f.fast(t, "k0", nil))
	require.Equal(t, "ledger.unavailable", f.fast(t, "k0", map[string]any{"payloadSha256": shaTwo}), "no DRIFT is lost")
	require.Equal(t, "ledger.unavailable", f.fast(t, "one more", nil))
	f.awaitMetric(t, "dedup_fast_queue_rows", nil, func(n float64) bool { return n == 20 })
	f.awaitMetric(t, "dedup_fast_calls_total", []string{`outcome="full"`}, func(n float64) bool { return n == 1 })
	f.kill(t)

	require.NoError(t, pg.Start(t.Context()))
	f = b.start(t, 0, patient)
	f.awaitMetric(t, "dedup_fast_rows_total", []string{`outcome="entered"`}, func(n float64) bool { return n == 20 })
	f.awaitMetric(t, "dedup_fast_queue_rows", nil, func(n float64) bool { return n == 0 })
	require.Equal(t, "NEW cold", f.fast(t, "one more", nil))

	require.NoError(t, server.Stop(t.Context()))
	require.Equal(t, "NEW cold", f.fast(t, "without Redis", nil))
	require.Equal(t, "SEEN 1 cold", f.fast(t, "k1", nil))
	f.term(t)
}

// TestServeIdleUntilPostgresIsAway: a process that has registered nothing says SEEN by Redis.
func TestServeIdleUntilPostgresIsAway(t *testing.T) {
	t.Parallel()
	pg := ownPostgres(t)
	b := newBundle(t, setup{Postgres: pg})
	busy, idle := b.serve(t), b.serve(t)
	busy.awaitHot(t, "acme:rest", "k")
	busy.term(t)
	require.NoError(t, pg.Stop(t.Context()))
	require.Regexp(t, `^SEEN \d+ hot$`, idle.fast(t, "k", nil))
	idle.kill(t)
}
