package integration

import (
	"context"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/devservices"
)

// TestRedisFull: Redis is full, may evict nothing and refuses every write, while
// it still answers what is only read. New messages are NEW, resends of facts that
// it has and of those that it could not take are SEEN.
func TestRedisFull(t *testing.T) {
	t.Parallel()
	server, c := ownRedis(t)
	b := newBundle(t, setup{Redis: server.Addr(), Partitions: 1})
	f := b.start(t, 0, "DEDUP_REDIS_CIRCUIT_ERRORS=1", "DEDUP_REDIS_CIRCUIT_OPEN=50ms", patient)
	b.produce(t, orders("acme:edifact", 0, 50)...)
	b.awaitOutputs(t)
	b.awaitFacts(t, c, 50)
	require.NoError(t, c.ConfigSet(t.Context(), "maxmemory", "1").Err())
	// A batch that is new and known, read and written, in turns.
	known, fresh := orders("acme:edifact", 0, 50), orders("acme:edifact", 100, 50)
	var batch []message
	for i := range known {
		batch = append(batch, known[i], fresh[i])
	}
	b.produce(t, batch...)
	b.check(t)
	f.awaitMetric(t, "dedup_hot_circuit_open", nil, func(v float64) bool { return v == 1 })
	f.awaitLog(t, "OOM command not allowed")
	require.Equal(t, map[string]int{"NEW": 100, "SEEN": 200}, b.statuses(t))
	require.Len(t, b.factsOf(t, c), 50, "none was taken")

	require.NoError(t, c.ConfigSet(t.Context(), "maxmemory", "0").Err())
	b.produce(t, orders("acme:edifact", 100, 50)...)
	b.awaitFacts(t, c, 51)
	b.check(t)
	require.Equal(t, map[string]int{"NEW": 100, "SEEN": 300}, b.statuses(t))
	f.term(t)
	b.checkStopped(t)
}

func (b *bundle) factsOf(t *testing.T, c *redis.Client) map[string]time.Duration {
	t.Helper()
	facts, err := b.facts(t.Context(), c)
	require.NoError(t, err)
	return facts
}

// replicaOf makes a server the replica of another (nil: of none) and waits until it
// has all that the other has.
func replicaOf(t *testing.T, c *redis.Client, primary *devservices.Redis) {
	t.Helper()
	if primary == nil {
		require.NoError(t, c.ReplicaOf(t.Context(), "NO", "ONE").Err())
		return
	}
	addr, err := primary.PeerAddr(t.Context())
	require.NoError(t, err)
	host, port, err := net.SplitHostPort(addr)
	require.NoError(t, err)
	require.NoError(t, c.ReplicaOf(t.Context(), host, port).Err())
	until(t, "the replica follows", func(ctx context.Context) (bool, error) {
		info, err := c.Info(ctx, "replication").Result()
		return strings.Contains(info, "master_link_status:up"), err
	})
}
