//go:build long

package integration

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestServeFromRedis: SEEN by Redis, with the identity of the first; also while
// PostgreSQL hangs and what needs it is told so in time, in a batch beside each other.
// A stop leaves nothing uncounted.
func TestServeFromRedis(t *testing.T) {
	t.Parallel()
	pg := ownPostgres(t)
	b := newBundle(t, setup{Postgres: pg})
	f := b.serve(t, "DEDUP_HTTP_CALL_TIMEOUT=10s", "DEDUP_POSTGRES_STATEMENT_TIMEOUT=5m") // only the first can end the wait
	first := f.check(t, "", "acme:as4", "k", shaOne)
	require.Equal(t, "NEW", first.verdict())
	b.storedFacts(t, redisClient(t, shared.services.RedisAddr), 1) // or the first fact may answer behind a repeat that PostgreSQL counted
	hot, seen := f.awaitHot(t, "acme:as4", "k")
	require.Equal(t, fmt.Sprintf("SEEN %d", seen), hot.verdict())
	for _, member := range []string{"id", "firstSeenAt", "expiresAt", "key", "scope"} {
		require.Equal(t, first.body[member], hot.body[member], member)
	}

	require.NoError(t, pg.Pause())
	a, err := f.post(t.Context(), checkPath+"/batch", "", map[string]any{"items": []any{
		map[string]any{"scope": "acme:as4", "key": "k", "payloadSha256": shaOne},
		map[string]any{"scope": "acme:as4", "key": "unknown", "payloadSha256": shaOne},
		map[string]any{"scope": "acme:as4", "key": "k2", "payloadSha256": shaTwo, "fresh": true},
	}})
	require.NoError(t, err)
	require.Equal(t, 200, a.status, a.body)
	results, ok := a.body["results"].([]any)
	require.True(t, ok)
	item := func(i int) map[string]any { m, _ := results[i].(map[string]any); return m }
	require.Equal(t, "SEEN", item(0)["status"])
	require.Equal(t, "hot", item(0)["answeredBy"])
	require.Equal(t, "ledger.unavailable", item(1)["code"])
	require.Equal(t, "ledger.unavailable", item(2)["code"])
	seen++
	for range 20 {
		a := f.check(t, "", "acme:as4", "k", shaOne)
		seen++
		require.Equal(t, fmt.Sprintf("SEEN %d", seen), a.verdict())
		require.Equal(t, "hot", a.body["answeredBy"])
	}
	f.awaitMetric(t, "dedup_hot_repeats_held", nil, func(n float64) bool { return n >= 20 })
	require.NoError(t, pg.Continue())
	f.awaitMetric(t, "dedup_hot_repeats_held", nil, func(n float64) bool { return n == 0 })
	f.awaitMetric(t, "dedup_hot_repeats_total", []string{`outcome="counted"`}, func(n float64) bool { return n >= 22 })
	_, metrics, err := f.get(t.Context(), "/metrics")
	require.NoError(t, err)
	require.Contains(t, metrics, `dedup_hot_repeats_total{outcome="lost"} 0`, "born at 0")
	f.term(t)
	require.Equal(t, fmt.Sprintf("%d %d %d", seen, seen, seen), b.counted(t, "acme:as4", "hdr:k"))
}
