package integration

import (
	"io"
	"net"
	"net/url"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/proxy"
)

const autoSlot = "DEDUP_PROCESSOR_SLOT=auto"

// behindSilentHost returns postgresURL with a first host that accepts connections and
// never answers, and the number of those connections.
func behindSilentHost(t *testing.T, postgresURL string) (setting string, tried *atomic.Int32) {
	t.Helper()
	u, err := url.Parse(postgresURL)
	require.NoError(t, err)
	addr, tried := silentHost(t, u.Host)
	u.Host = addr + "," + u.Host
	return "DEDUP_POSTGRES_URL=" + u.String() + "&target_session_attrs=read-write", tried
}

func silentHost(t *testing.T, instead string) (addr string, tried *atomic.Int32) {
	t.Helper()
	p, err := proxy.Listen(proxy.AnyPort)
	require.NoError(t, err)
	t.Cleanup(p.Close)
	tried = new(atomic.Int32)
	discard := func(_, from net.Conn) { _, _ = io.Copy(io.Discard, from) }
	p.Serve(instead, func() (requests, responses proxy.Pipe) {
		tried.Add(1)
		return discard, discard
	})
	return p.Addr(), tried
}

// silenceRegistration leaves a backend of the filter waiting for the end of a
// registration, with the locks of its scope and position.
func silenceRegistration(t *testing.T, env ...string) *bundle {
	t.Helper()
	b := newBundle(t, setup{Partitions: 1})
	through, _ := b.stallStatement(t, "hdr:silent", true)
	b.start(t, 0, append(env, through)...)
	b.produce(t, keyed("acme:as4", "first", []byte("1")))
	b.awaitOutputs(t)
	b.produce(t, keyed("acme:as4", "silent", []byte("2")))
	b.awaitSQL(t, `select exists (select from pg_stat_activity where datname = current_database()
		and state = 'active' and wait_event = 'ClientRead' and backend_xid is not null)`)
	return b
}

//suite:full
func TestMigrateBehindASilentHost(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Unprepared: true})
	hosts, _ := behindSilentHost(t, b.db.OwnerURL)
	b.command(t, []string{hosts}, "migrate", "up")
	require.Zero(t, ask[int](t, b, "select count(*) from dedup_ledger"))
}

//suite:full
func TestSilentFirstHost(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	hosts, tried := behindSilentHost(t, b.db.AppURL)
	f := b.start(t, 0, hosts, autoSlot)
	b.produce(t, orders("acme:edifact", 0, 3)...)
	b.check(t)
	require.Equal(t, "NEW", f.firstVerdict(t, "k"))
	require.Len(t, items(t, f.asked(t, "/v1/registrations", "scope", "acme:as4", "key", "k")), 1)
	require.EqualValues(t, 1, tried.Load(), "only the first connection waits for the silent host")
}

//suite:full
func TestFilterEndsItsOwnSilentConnection(t *testing.T) {
	t.Parallel()
	b := silenceRegistration(t, "DEDUP_POSTGRES_LOCK_TIMEOUT=1s", "DEDUP_POSTGRES_STATEMENT_TIMEOUT=3s")
	b.check(t)
	require.Equal(t, map[string]int{"NEW": 2}, b.statuses(t))
}
