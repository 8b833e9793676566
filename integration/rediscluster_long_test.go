//go:build long

package integration

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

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
