//go:build long

package integration

import (
	"net"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/proxy"
)

func TestSilentRegistrationWithDefaultTimeouts(t *testing.T) {
	t.Parallel()
	b := silenceRegistration(t)
	began := time.Now()
	b.awaitSQL(t, `select count(*) = 2 from dedup_ledger`)
	t.Logf("the scope was blocked for %s", time.Since(began))
	require.Less(t, time.Since(began), 35*time.Second)
	b.check(t)
}

// Each connection is within postgres.pool.connect_timeout, but no two together.
func TestSlotWithSlowConnections(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	u, err := url.Parse(b.db.AppURL)
	require.NoError(t, err)
	p, err := proxy.Listen(proxy.AnyPort)
	require.NoError(t, err)
	t.Cleanup(p.Close)
	p.Serve(u.Host, func() (requests, responses proxy.Pipe) {
		return func(to, from net.Conn) {
			<-time.After(3 * time.Second)
			proxy.Copy(to, from)
		}, proxy.Copy
	})
	u.Host = p.Addr()
	b.start(t, 0, "DEDUP_POSTGRES_URL="+u.String(), autoSlot)
	b.produce(t, orders("acme:edifact", 0, 3)...)
	b.check(t)
}

// Each client that asks the silent broker first waits for its request timeout.
func TestSilentFirstBroker(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	silent, _ := silentHost(t, b.entry())
	b.start(t, 0, "DEDUP_KAFKA_BROKERS="+silent+","+b.entry())
	b.produce(t, orders("acme:edifact", 0, 3)...)
	b.check(t)
}
