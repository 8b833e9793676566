package integration

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
)

// storedFacts waits until Redis has n keys of the bundle, and reads them.
func (b *bundle) storedFacts(t *testing.T, c *redis.Client, n int) (values map[string]string) {
	t.Helper()
	until(t, "facts in Redis", func(ctx context.Context) (bool, error) {
		keys, err := b.facts(ctx, c)
		values = map[string]string{}
		for key := range keys {
			if !strings.HasSuffix(key, ":check") { // of the rights; it lives for a millisecond
				values[key] = c.Get(ctx, key).Val()
			}
		}
		return len(values) == n, err
	})
	return values
}

// TestWarm: after FLUSHALL it brings back the very facts that the filter and the API
// had written, and Redis answers the first repeat.
func TestWarm(t *testing.T) {
	t.Parallel()
	server, c := ownRedis(t)
	b := newBundle(t, setup{Redis: server.Addr(), Partitions: 1})
	f, api := b.start(t, 0, patient), b.serve(t)
	b.produce(t, orders("beta:edifact", 0, 100)...)
	b.check(t)
	f.term(t)
	first := api.check(t, "", "acme:as4", "k", shaOne)
	written := b.storedFacts(t, c, 101)
	require.NoError(t, c.FlushAll(t.Context()).Err())

	require.JSONEq(t, `{"facts": 100, "uncommitted": 0}`, b.command(t, nil, "warm", "--scope", "b*:{edifact,x12}", "--rate", "500/s", "-o", "json"))
	b.storedFacts(t, c, 100)
	require.Regexp(t, `^cache entries written +101\n`, b.command(t, nil, "warm"))
	require.Equal(t, written, b.storedFacts(t, c, 101))
	again := api.check(t, "", "acme:as4", "k", shaOne)
	require.Equal(t, []any{"SEEN 1", "hot", first.body["id"]}, []any{again.verdict(), again.body["answeredBy"], again.body["id"]})
	api.term(t)
	require.Zero(t, ask[int](t, b, "select witness_kafka + witness_api from dedup_meta"))

	require.NoError(t, c.ConfigSet(t.Context(), "maxmemory", "1").Err())
	r := b.try(t, nil, "warm")
	r.requireSentence(t, "it is full: raise its maxmemory")
	require.NoError(t, server.Stop(t.Context()))
	r = b.try(t, nil, "warm")
	r.requireSentence(t, "cannot write to Redis at "+server.Addr(), "redis.addrs")
}

// TestWarmWithTheFiltersRights: they are enough, and a fact gets what is left of its
// window, at most redis.ttl_cap.
func TestWarmWithTheFiltersRights(t *testing.T) {
	t.Parallel()
	b, c := newBundle(t, setup{Partitions: 1}), redisClient(t, shared.services.RedisAddr)
	require.Regexp(t, `^cache entries written +0\n`, b.command(t, nil, "warm"))
	b.bring(t, 0, b.file(t, "old.csv", cacheHeader+cached("acme:as4", "k", "a", 89*aDay, "90d")))
	for limit, want := range map[string]time.Duration{"30d": aDay, "2h": 2 * time.Hour} {
		b.command(t, []string{"DEDUP_REDIS_TTL_CAP=" + limit}, "warm")
		for key := range b.storedFacts(t, c, 1) {
			left := c.PTTL(t.Context(), key).Val()
			require.LessOrEqual(t, left, want)
			require.Greater(t, left, want-time.Hour)
		}
	}
	r := b.try(t, nil, "warm", "--scope", "acme")
	r.requireSentence(t, `--scope "acme": no scope of the ledger matches`)
	b.setRedisUser(t, "~"+b.redisPrefix+"*", "+get")
	r = b.try(t, nil, "warm")
	r.requireSentence(t, "grant: ACL SETUSER "+b.redisUser)
}

// TestWarmAndTombstones: it leaves out a withdrawn key, and does not revive
// a key that is withdrawn between its read and its write.
func TestWarmAndTombstones(t *testing.T) {
	t.Parallel()
	b, c := newBundle(t, setup{Partitions: 1}), redisClient(t, shared.services.RedisAddr)
	api := b.serve(t)
	_, err := api.post(t.Context(), checkPath, "", map[string]any{"scope": "acme:as4", "key": "k", "payloadSha256": shaOne, "attempt": "a1"})
	require.NoError(t, err)
	live := b.storedFacts(t, c, 1)
	_, err = api.post(t.Context(), "/v1/withdraw", "", map[string]any{"scope": "acme:as4", "key": "k", "attempt": "a1"})
	require.NoError(t, err)
	api.term(t)
	buried := b.storedFacts(t, c, 1)
	require.NotEqual(t, live, buried)

	require.Regexp(t, `^cache entries written +0\n`, b.command(t, nil, "warm"))
	require.Equal(t, buried, b.storedFacts(t, c, 1))

	b.asOwner(t, "update dedup_ledger set closed_at = null, closed_by = null") // as a read before the withdrawal saw it
	require.Regexp(t, `^cache entries written +1\n`, b.command(t, nil, "warm"))
	require.Equal(t, buried, b.storedFacts(t, c, 1))
}
