package integration

import (
	"fmt"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger/hot"
)

const fastFlows = `- {match: "acme:*", entry: api, durability: fast}`

// fast asks about a key of acme:rest, and is the answer as "NEW hot".
func (f *filter) fast(t *testing.T, key string, more map[string]any) string {
	t.Helper()
	body := map[string]any{"scope": "acme:rest", "key": key, "payloadSha256": shaOne}
	maps.Copy(body, more)
	a, err := f.post(t.Context(), checkPath, "", body)
	require.NoError(t, err)
	if a.status != http.StatusOK {
		return a.verdict()
	}
	return fmt.Sprint(a.verdict(), " ", a.body["answeredBy"])
}

// TestFast: what a caller sees, with the least rights; and a scope of Kafka's stays so.
func TestFast(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Flows: fastFlows})
	b.setRedisUser(t, append(hot.Rules(b.redisPrefix, false), strings.Fields(hot.FastRules)...)...)
	f := b.serve(t)
	require.Equal(t, "NEW cold", f.fast(t, "first", nil), "PostgreSQL tells whose the scope is")
	require.Equal(t, "NEW hot", f.fast(t, "k", map[string]any{"ttlSeconds": 600, "sourceService": "gw-1", "durability": "fast"}))
	require.Equal(t, "SEEN 1 hot", f.fast(t, "k", nil))
	require.Equal(t, "SEEN 2 drift cold", f.fast(t, "k", map[string]any{"payloadSha256": shaTwo}))
	require.Equal(t, "00:10:00 gw-1", ask[string](t, b, `select (expires_at - first_seen_at) || ' ' || source_service from dedup_ledger where key = 'hdr:k'`))
	require.Equal(t, "NEW cold", f.fast(t, "strict", map[string]any{"durability": "strict"}))
	require.Equal(t, "NEW cold", f.fast(t, "fresh", map[string]any{"fresh": true}))

	require.Equal(t, "NEW hot", f.fast(t, "back", map[string]any{"attempt": "1"}))
	a, err := f.post(t.Context(), "/v1/withdraw", "", map[string]any{"scope": "acme:rest", "key": "back", "attempt": "1"})
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, a.status, a.body)
	require.Equal(t, "NEW cold", f.fast(t, "back", nil))

	b.asOwner(t, `insert into dedup_scope (scope, gate) values ('acme:as2', 1)`)
	for _, key := range []string{"1", "2"} {
		require.Equal(t, "scope.fed_by_kafka", f.fast(t, key, map[string]any{"scope": "acme:as2"}))
	}
	require.Equal(t, "NEW hot", f.fast(t, "last", nil))
	f.term(t)
	require.Equal(t, 7, ask[int](t, b, `select count(*) from dedup_ledger`), "a stop leaves no row behind")
}

// TestFastWarmed: what the runbook says to do about a Redis that forgot, with a ttl_cap
// by which it would forget again.
func TestFastWarmed(t *testing.T) {
	t.Parallel()
	server, c := ownRedis(t)
	b := newBundle(t, setup{Flows: fastFlows, Redis: server.Addr()})
	f := b.serve(t)
	require.Equal(t, "NEW cold", f.fast(t, "k", nil))
	f.term(t)
	require.NoError(t, c.FlushAll(t.Context()).Err())
	b.command(t, []string{"DEDUP_REDIS_TTL_CAP=1h"}, "warm")
	fact := b.factKey(ask[string](t, b, `select ledger_id::text from dedup_meta`), "acme:rest", "hdr:k")
	require.Greater(t, c.PTTL(t.Context(), fact).Val(), 24*time.Hour)
	b.asOwner(t, `insert into dedup_scope (scope, gate) values ('acme:as2', 1)`)
	f = b.serve(t)
	require.Equal(t, "NEW hot", f.fast(t, "first", nil), "a process starts with the scopes that the API feeds")
	require.Equal(t, "scope.fed_by_kafka", f.fast(t, "first", map[string]any{"scope": "acme:as2"}))
	require.Equal(t, "SEEN 1 hot", f.fast(t, "k", nil))
	f.term(t)
}

// TestFastWithoutAStore: without PostgreSQL Redis answers until its queue is full, and a
// process that never saw those calls drains it; without Redis calls are strict.
//
//suite:full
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
//
//suite:full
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
