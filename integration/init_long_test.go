//go:build long

package integration

import (
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestInitWithOneRoleAndUnpreparedStatements(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Unprepared: true, Partitions: 1})
	u, err := url.Parse(b.db.OwnerURL)
	require.NoError(t, err)
	q := u.Query()
	q.Set("default_query_exec_mode", "exec")
	u.RawQuery = q.Encode()
	b.command(t, []string{
		"DEDUP_KAFKA_BROKERS=" + b.brokers[0], "DEDUP_REDIS_ADDRS=" + shared.services.RedisAddr,
		"DEDUP_POSTGRES_URL=" + u.String(), "DEDUP_POSTGRES_STATEMENT_CACHE=false",
	}, b.initArguments(t)...)
	f := b.start(t, 0, "DEDUP_PROCESSOR_SLOT=auto")
	b.produce(t, hubOrder("1", 5), hubOrder("1", 6), cutOrder("acme:edifact", "2"))
	b.check(t)
	require.Equal(t, "NEW", f.check(t, "", "acme:api", "order-77", shaOne).verdict())
	require.Contains(t, b.command(t, nil, "search", "order-77", "--tenant", "acme", "--server", f.url), "order-77")
	f.term(t)
}
