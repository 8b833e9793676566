package integration

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// unavailable requires that a call which needs PostgreSQL is told so.
func (f *filter) unavailable(t *testing.T, key string) answered {
	t.Helper()
	a := f.check(t, "", "acme:as4", key, shaOne)
	require.Equal(t, http.StatusServiceUnavailable, a.status, "%v", a.body)
	require.Equal(t, "ledger.unavailable", a.verdict())
	require.NotEmpty(t, a.header.Get("Retry-After"))
	return a
}

// insist asks as every caller should: after a 503 again, with the same attempt.
func (f *filter) insist(t *testing.T, key string) (a answered) {
	t.Helper()
	until(t, "a verdict about "+key, func(ctx context.Context) (_ bool, err error) {
		a, err = f.post(ctx, checkPath, "", map[string]any{"scope": "acme:as4", "key": key, "payloadSha256": shaOne, "attempt": "insisting"})
		return a.status != http.StatusServiceUnavailable, err
	})
	return a
}

// TestServeWithoutPostgres: stopped or hanging, a call gets 503 and never a guess; it
// goes on when PostgreSQL is back, and is ready meanwhile for what Redis knows.
func TestServeWithoutPostgres(t *testing.T) {
	t.Parallel()
	pg := ownPostgres(t)
	b := newBundle(t, setup{Postgres: pg})
	// Nothing but the call's own limit can end the wait for a statement that hangs.
	f := b.serve(t, "DEDUP_HTTP_CALL_TIMEOUT=1800ms", "DEDUP_POSTGRES_STATEMENT_TIMEOUT=5m")
	require.Equal(t, "NEW", f.insist(t, "before").verdict())
	require.NoError(t, pg.Stop(t.Context()))
	f.unavailable(t, "while")
	f.await(t, func() string { return "/readyz does not say that PostgreSQL is away" }, func() bool {
		code, body, err := f.get(t.Context(), "/readyz")
		return err == nil && code == http.StatusOK && strings.Contains(body, `"postgres":"no answer for`)
	})
	f.awaitMetric(t, "dedup_ledger_blocked_seconds", nil, func(s float64) bool { return s > 0 })
	require.NoError(t, pg.Start(t.Context()))
	f.awaitMetric(t, "dedup_ledger_blocked_seconds", nil, func(s float64) bool { return s == 0 })
	require.Equal(t, "NEW", f.insist(t, "while").verdict())

	require.NoError(t, pg.Pause())
	require.Contains(t, f.unavailable(t, "hanging").body["detail"], "within 1.8s")
	require.NoError(t, pg.Continue())
	// The hanging statement may have registered it: then the call is a repeat.
	f.await(t, func() string { return "no verdict after PostgreSQL went on" }, func() bool {
		a := f.check(t, "", "acme:as4", "hanging", shaOne)
		return a.status == http.StatusOK
	})
	require.Equal(t, "NEW", f.insist(t, "after").verdict())
	f.term(t)
}

// TestTwoServesRace: of all callers of a key, over two processes, one is told NEW. A
// call that got no verdict is made again with its attempt, as every caller should.
func TestTwoServesRace(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{NoTopics: true})
	both := []*filter{b.serve(t), b.serve(t)}
	const callers, keys = 16, 50
	var (
		mu   sync.Mutex
		news = map[string]int{}
		all  sync.WaitGroup
	)
	for n := range callers {
		all.Go(func() {
			for k := range keys {
				key := fmt.Sprintf("k%d", k)
				body := map[string]any{"scope": "acme:as4", "key": key, "payloadSha256": shaOne, "attempt": fmt.Sprintf("%d/%d", n, k)}
				for t.Context().Err() == nil {
					a, err := both[n%2].post(t.Context(), checkPath, "", body)
					if err != nil || a.status != http.StatusOK {
						continue
					}
					if a.verdict() == "NEW" {
						mu.Lock()
						news[key]++
						mu.Unlock()
					}
					break
				}
			}
		})
	}
	all.Wait()
	require.Len(t, news, keys)
	for key, n := range news {
		require.Equal(t, 1, n, key)
	}
	for _, f := range both {
		f.term(t)
	}
}

//suite:full
func TestStatusPageOutlastsPostgresWithoutRedis(t *testing.T) {
	t.Parallel()
	pg := ownPostgres(t)
	f := newBundle(t, setup{Postgres: pg}).serve(t, "DEDUP_REDIS_ADDRS=", "DEDUP_REDIS_USERNAME=", "DEDUP_REDIS_PASSWORD=", "DEDUP_KAFKA_BROKERS=")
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
//
//suite:full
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
//
//suite:full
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
