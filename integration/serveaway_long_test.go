//go:build long

package integration

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestStatusPageOutlastsPostgresWithoutRedis(t *testing.T) {
	t.Parallel()
	pg := ownPostgres(t)
	f := newBundle(t, setup{Postgres: pg}).serve(t, "DEDUP_REDIS_ADDRS=", "DEDUP_REDIS_USERNAME=", "DEDUP_REDIS_PASSWORD=", "DEDUP_KAFKA_BROKERS=")
	f.awaitLog(t, "reverse proxy")
	require.NoError(t, pg.Stop(t.Context()))
	f.awaitMetric(t, "dedup_ledger_blocked_seconds", nil, func(s float64) bool { return s > 0 })
	for path, says := range map[string]string{"/readyz": `"redis":"not configured"`, "/v1/status": "no answer for"} {
		code, body, err := f.get(t.Context(), path)
		require.NoError(t, err)
		require.Equal(t, http.StatusOK, code, body)
		require.Contains(t, body, says)
	}
}

// TestServeWaitsForPostgres: at its start it waits, says for what, and turns callers
// away with a problem of their own.
func TestServeWaitsForPostgres(t *testing.T) {
	t.Parallel()
	pg := ownPostgres(t)
	b := newBundle(t, setup{Postgres: pg})
	require.NoError(t, pg.Stop(t.Context()))
	f := b.launchServe(t)
	f.awaitReason(t, `"postgres":`)
	a := f.check(t, "", "acme:as4", "k", shaOne)
	require.Equal(t, http.StatusServiceUnavailable, a.status)
	require.Equal(t, "starting", a.verdict())
	require.NotEmpty(t, a.header.Get("Retry-After"))
	require.NoError(t, pg.Start(t.Context()))
	f.awaitReady(t)
	require.Equal(t, "NEW", f.check(t, "", "acme:as4", "k", shaOne).verdict())
	f.term(t)
}

// TestServeWithoutRedis: strict verdicts are the same, from PostgreSQL; without either
// tier it is not ready.
func TestServeWithoutRedis(t *testing.T) {
	t.Parallel()
	pg := ownPostgres(t)
	server, _ := ownRedis(t)
	b := newBundle(t, setup{Postgres: pg, Redis: server.Addr()})
	f := b.serve(t, "DEDUP_REDIS_CIRCUIT_OPEN=200ms")
	require.Equal(t, "NEW", f.check(t, "", "acme:as4", "k", shaOne).verdict())
	require.NoError(t, server.Stop(t.Context()))
	for _, want := range []string{"SEEN 1", "SEEN 2"} {
		a := f.check(t, "", "acme:as4", "k", shaOne)
		require.Equal(t, want, a.verdict())
		require.Equal(t, "cold", a.body["answeredBy"])
	}
	require.Equal(t, "NEW", f.check(t, "", "acme:as4", "k2", shaOne).verdict())
	require.Equal(t, "SEEN 3 drift", f.check(t, "", "acme:as4", "k", shaTwo).verdict())
	require.Equal(t, http.StatusOK, must(f.get(t.Context(), "/readyz")))
	require.NoError(t, pg.Stop(t.Context()))
	f.awaitReason(t, `"postgres":"no answer for`)
	f.unavailable(t, "k3")
	require.NoError(t, pg.Start(t.Context()))
	f.awaitReady(t)
	f.term(t)
}
