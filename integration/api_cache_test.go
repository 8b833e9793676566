package integration

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/dev/rig"
)

// awaitHot asks about a key until Redis answers, and tells how many answers were SEEN.
func (f *filter) awaitHot(t *testing.T, scope, key string) (last answered, seen int) {
	t.Helper()
	until(t, "an answer by Redis", func(context.Context) (bool, error) {
		last = f.check(t, "", scope, key, shaOne)
		if last.status == 200 && last.body["status"] == "SEEN" {
			seen++
		}
		return last.body["answeredBy"] == "hot", nil
	})
	return last, seen
}

// counted are the repeats of a key in its row, its sightings and the accounts of its scope.
func (b *bundle) counted(t *testing.T, scope, key string) (text string) {
	t.Helper()
	require.NoError(t, b.query(t.Context(), `select concat_ws(' ', (select retry_count from dedup_ledger where scope = $1 and key = $2),
		(select count(*) from dedup_event where scope = $1 and key = $2), (select sum(count) from dedup_hour where scope = $1 and status = 'SEEN'))`,
		func(r pgx.Rows) error { return r.Scan(&text) }, scope, key))
	return text
}

// TestServeSharedScope: Redis answers no caller of a ledger scope that records of Kafka
// may feed by the rule of another flow, as soon as it answers those of others.
func TestServeSharedScope(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Flows: `- {match: "acme:rest", namespace: mixed, entry: both}
- {match: "acme:as4", namespace: mixed}
- {match: "acme:{as2,edi}", namespace: other}`})
	f := b.serve(t)
	mixed := f.check(t, "", "acme:as4", "k", shaOne)
	require.Equal(t, "NEW", mixed.verdict())
	f.awaitHot(t, "acme:as2", "k")
	for _, flow := range []string{"acme:as4", "acme:rest"} {
		a := f.check(t, "", flow, "k", shaOne)
		require.Equal(t, "SEEN", a.body["status"])
		require.Equal(t, "cold", a.body["answeredBy"], flow)
	}
	f.term(t)
}

// TestServeWithdrawn: what was withdrawn is NEW for another process, too, although its
// fact was there.
func TestServeWithdrawn(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{NoTopics: true})
	f, other := b.serve(t), b.serve(t)
	a, err := f.post(t.Context(), checkPath, "", map[string]any{"scope": "acme:as4", "key": "k", "payloadSha256": shaOne, "attempt": "a1"})
	require.NoError(t, err)
	require.Equal(t, "NEW", a.verdict())
	f.awaitHot(t, "acme:as4", "k")
	other.awaitHot(t, "acme:as4", "k")
	a, err = f.post(t.Context(), "/v1/withdraw", "", map[string]any{"scope": "acme:as4", "key": "k", "attempt": "a1"})
	require.NoError(t, err)
	require.Equal(t, 200, a.status, a.body)
	require.Equal(t, "NEW", other.check(t, "", "acme:as4", "k", shaOne).verdict())
	f.term(t)
	other.term(t)
}

// A failover can promote a replica that has the entry, but not its tombstone.
func TestAWithdrawnKeyIsNewAfterRedisHasLostItsTombstone(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{NoTopics: true})
	f := b.serve(t, patientRedis)
	first, err := f.post(t.Context(), checkPath, "", map[string]any{"scope": "acme:as4", "key": "k", "payloadSha256": shaOne, "attempt": "a1"})
	require.NoError(t, err)
	require.Equal(t, "NEW", first.verdict())
	f.awaitHot(t, "acme:as4", "k")

	cache := redisClient(t, shared.services.RedisAddr)
	names, err := cache.Keys(t.Context(), rig.ID(b.id).RedisPrefix()+"*").Result()
	require.NoError(t, err)
	replica := map[string]string{}
	for _, name := range names {
		replica[name] = cache.Get(t.Context(), name).Val()
	}
	withdrawn, err := f.post(t.Context(), "/v1/withdraw", "", map[string]any{"scope": "acme:as4", "key": "k", "attempt": "a1"})
	require.NoError(t, err)
	require.Equal(t, 200, withdrawn.status, withdrawn.body)
	f.term(t)
	for name, value := range replica {
		require.NoError(t, cache.Set(t.Context(), name, value, time.Hour).Err())
	}

	f = b.serve(t, patientRedis)
	f.awaitHot(t, "acme:as4", "later")
	require.Equal(t, "NEW", f.check(t, "", "acme:as4", "k", shaOne).verdict())
}

// TestServeFromRedis: SEEN by Redis, with the identity of the first; also while
// PostgreSQL hangs and what needs it is told so in time, in a batch beside each other.
// A stop leaves nothing uncounted.
//
//suite:full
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

func TestKeysClosedWithoutRedisAreNotAnsweredFromIt(t *testing.T) {
	t.Parallel()
	o := &operated{bundle: newBundle(t, setup{NoTopics: true})}
	cached := o.serve(t, patientRedis)
	check := func(scope, key string) answered { return cached.check(t, "", scope, key, strings.Repeat("a", 64)) }
	awaitAnswerBy := func(tier, scope, key string) {
		until(t, tier+" answers", func(context.Context) (bool, error) { return check(scope, key).body["answeredBy"] == tier, nil })
	}
	for _, scope := range []string{"acme:api", "gone:api", "other:api"} {
		awaitAnswerBy("hot", scope, "k")
	}
	cached.term(t)

	o.f = o.serve(t, withoutRedis()...)
	require.Equal(t, client.StateReopened, actDone[client.Reopening](t, o, "reopen", "acme:api", "k").State)
	o.f.term(t)
	o.command(t, nil, "warm")
	cached = o.serve(t, patientRedis)
	require.Equal(t, "NEW", check("acme:api", "k").verdict())
	awaitAnswerBy("hot", "acme:api", "k") // the next row is cached again
	awaitAnswerBy("hot", "other:api", "k")

	o.command(t, withoutRedis("DEDUP_POSTGRES_URL="+o.db.OwnerURL), "tenant", "erase", "gone", "--live", "--reason", "contract ended")
	until(t, "the running process notices the erasure", func(context.Context) (bool, error) {
		return check("gone:api", "k").verdict() == "NEW", nil
	})
}
