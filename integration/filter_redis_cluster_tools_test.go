//go:build tools

package integration

import (
	"context"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"dedupledger/ledger/hot"
)

// sixtyKeys registers the same 60 keys at each call, and counts the answers.
func (f *filter) sixtyKeys(t *testing.T) map[string]int {
	t.Helper()
	counts := map[string]int{}
	for i := range 60 {
		words := strings.Fields(f.fast(t, strconv.Itoa(i), nil))
		counts[words[0]+" "+words[len(words)-1]]++
	}
	return counts
}

func TestRedisClusterBehindOneAddress(t *testing.T) {
	t.Parallel()
	c := ownRedisCluster(t)
	b := newBundle(t, setup{Partitions: 1, Redis: c.addrs[0]})
	for _, node := range c.nodes {
		require.NoError(t, node.ACLSetUser(t.Context(), "least", append(hot.Rules(b.redisPrefix, true), "on", ">secret")...).Err())
	}
	login := []string{"DEDUP_REDIS_USERNAME=least", "DEDUP_REDIS_PASSWORD=secret"}
	requireFindings(t, b.command(t, login, "doctor"), "ok redis accepts writes")
	api := b.serve(t, login...)
	require.Equal(t, map[string]int{"NEW cold": 60}, api.sixtyKeys(t))
	c.awaitKeys(t, 60)
	require.Equal(t, map[string]int{"SEEN hot": 60}, api.sixtyKeys(t))
	api.term(t)

	// Warm, with both key layouts. redis.cluster reads what several addresses wrote.
	for addrs, tagged := range map[string]string{c.addrs[1]: "false", strings.Join(c.addrs, ","): "true"} {
		for _, node := range c.nodes {
			require.NoError(t, node.FlushAll(t.Context()).Err())
		}
		b.command(t, append([]string{"DEDUP_REDIS_ADDRS=" + addrs}, login...), "warm")
		c.awaitKeys(t, 60)
		api = b.serve(t, "DEDUP_REDIS_CLUSTER="+tagged)
		require.Equal(t, map[string]int{"SEEN hot": 60}, api.sixtyKeys(t))
		api.term(t)
	}

	require.NoError(t, c.nodes[2].ConfigSet(t.Context(), "maxmemory", "1").Err())
	requireFindings(t, b.doctor(t, 1), "FAIL redis", "OOM")
}

func TestFastOnAClusterBehindOneAddress(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1, Redis: ownRedisCluster(t).addrs[0], Flows: fastFlows})
	requireFindings(t, b.doctor(t, 1), "FAIL redis", "durability: fast needs redis.cluster: true")
	const tagged = "DEDUP_REDIS_CLUSTER=true"
	b.command(t, []string{tagged}, "doctor")
	api := b.serve(t, tagged)
	require.Equal(t, map[string]int{"NEW cold": 1, "NEW hot": 59}, api.sixtyKeys(t))
	b.awaitSQL(t, "select count(*) = 60 from dedup_ledger")
}

func TestSentinelWithAPassword(t *testing.T) {
	t.Parallel()
	server, _ := ownRedis(t)
	primary, err := server.PeerAddr(t.Context())
	require.NoError(t, err)
	sentinel, err := shared.services.StartSentinel(t.Context(), "cache", primary, time.Minute)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, sentinel.Close()) })
	admin := redisClient(t, sentinel.Addr())
	require.NoError(t, admin.ACLSetUser(t.Context(), "dedup", "on", ">two", "allchannels", "+sentinel|get-master-addr-by-name", "+sentinel|sentinels", "+subscribe", "+ping").Err())
	require.NoError(t, admin.ACLSetUser(t.Context(), "default", ">one").Err())
	b := newBundle(t, setup{Partitions: 1, Redis: sentinel.Addr()})

	const master = "DEDUP_REDIS_MASTER_NAME=cache"
	requireFindings(t, b.try(t, []string{master}, "doctor").stdout, "FAIL redis", "redis.sentinel.password_file")
	requireFindings(t, b.command(t, []string{master, "DEDUP_REDIS_SENTINEL_PASSWORD=one"}, "doctor"), "ok redis")
	named := []string{master, "DEDUP_REDIS_SENTINEL_USERNAME=dedup", "DEDUP_REDIS_SENTINEL_PASSWORD_FILE=" + b.file(t, "password", "two\r\n")}
	requireFindings(t, b.command(t, named, "doctor"), "ok redis")
}

// Two ledgers share Kafka, a Redis Cluster and even its prefix. One goes on while the
// other's PostgreSQL is down.
func TestTwoLedgers(t *testing.T) {
	t.Parallel()
	c := ownRedisCluster(t)
	env := []string{"DEDUP_REDIS_ADDRS=" + strings.Join(c.addrs, ","), "DEDUP_REDIS_PREFIX=dedup:", patient}
	a, pg := bundleOnOwnPostgres(t, setup{Partitions: 2, Redis: c.addrs[0]})
	b := newBundle(t, setup{Partitions: 2, Redis: c.addrs[0]})
	ledgers := map[string]*bundle{"acme:edifact": a, "beta:edifact": b}
	for scope, l := range ledgers {
		l.start(t, 0, env...)
		l.produce(t, orders(scope, 0, 40)...)
		l.produce(t, orders("misrouted:edifact", 0, 10)...) // NEW in both: they share no entry
		l.check(t)
	}
	c.awaitKeys(t, 100)

	require.NoError(t, pg.Stop(t.Context()))
	for scope, l := range ledgers {
		l.produce(t, orders(scope, 0, 60)...)
	}
	b.check(t)
	require.NoError(t, pg.Start(t.Context()))
	a.check(t)
	for _, l := range ledgers {
		require.Equal(t, map[string]int{"NEW": 70, "SEEN": 150}, l.statuses(t), "orders sends each message twice")
		require.Zero(t, ask[int](t, l, "select witness_kafka from dedup_meta"))
	}
}

type redisCluster struct {
	addrs []string
	nodes []*redis.Client
}

func ownRedisCluster(t *testing.T) (c redisCluster) {
	t.Helper()
	servers, err := shared.services.StartRedisCluster(t.Context(), 3)
	require.NoError(t, err)
	for _, s := range servers {
		t.Cleanup(func() { require.NoError(t, s.Close()) })
		c.addrs, c.nodes = append(c.addrs, s.Addr()), append(c.nodes, redisClient(t, s.Addr()))
		require.NoError(t, c.nodes[len(c.nodes)-1].ConfigSet(t.Context(), "cluster-node-timeout", "60000").Err())
	}
	return c
}

// awaitKeys waits until the Cluster has n keys, some on every node.
func (c redisCluster) awaitKeys(t *testing.T, n int) {
	t.Helper()
	until(t, strconv.Itoa(n)+" keys in the Cluster", func(ctx context.Context) (bool, error) {
		sum := 0
		for _, node := range c.nodes {
			keys, err := node.Keys(ctx, "*").Result()
			if len(keys) == 0 {
				return false, err
			}
			sum += len(keys)
		}
		return sum == n, nil
	})
}
