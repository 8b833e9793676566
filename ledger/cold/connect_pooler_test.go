//go:build tools

package cold_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/devservices/docker"
	"dedupledger/internal/dev/hung"
	"dedupledger/ledger/cold"
)

// through opens the ledger by way of a PgBouncer.
func (b *bundle) through(t *testing.T, o devservices.PgBouncerOptions) *cold.Ledger {
	t.Helper()
	return b.open(cold.Config{URL: b.bouncerURL(t, o), NoStatementCache: true, MaxConns: 4})
}

// bouncerURL starts a PgBouncer, and leads through it to the ledger.
func (b *bundle) bouncerURL(t *testing.T, o devservices.PgBouncerOptions) string {
	t.Helper()
	services, err := devservices.New(t.Context(), devservices.Options{Connect: docker.Connect})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, services.Close()) })
	bouncer, err := services.StartPgBouncer(t.Context(), server, o)
	require.NoError(t, err)
	return bouncer.URL(b.url("dedup_app"))
}

// TestPoolerInTransactionMode: the lock of a session is nobody's there. It is
// found out whatever the pooler's size and habits, also while others use it.
func TestPoolerInTransactionMode(t *testing.T) {
	t.Parallel()
	for _, o := range []devservices.PgBouncerOptions{
		{PoolMode: "transaction", PoolSize: 1},
		{PoolMode: "transaction", PoolSize: 2},
		{PoolMode: "transaction", PoolSize: 20},
		{PoolMode: "transaction", PoolSize: 20, Settings: []string{"server_round_robin = 1"}},
		{PoolMode: "transaction", PoolSize: 20, Settings: []string{"min_pool_size = 12"}},
	} {
		for _, busy := range []bool{false, true} {
			t.Run(fmt.Sprintf("%d%v,busy=%v", o.PoolSize, o.Settings, busy), func(t *testing.T) {
				t.Parallel()
				b := setup(t)
				l := b.through(t, o)
				if busy && o.PoolSize > 4 {
					b.keepBusy(t, l)
				}
				for range 5 {
					s := l.Slots("g")
					_, _, err := s.Hold(t.Context())
					require.ErrorIs(t, err, cold.ErrPooled)
					require.ErrorContains(t, err, "$ordinal")
					require.NoError(t, s.Close(t.Context()))
				}
				require.Equal(t, "0", b.one(`select count(*) from pg_locks where locktype = 'advisory'
					and database = (select oid from pg_database where datname = current_database())`), "a lock was left with the pooler")
			})
		}
	}
}

// keepBusy uses the ledger as a filter would, until the test ends.
func (b *bundle) keepBusy(t *testing.T, l *cold.Ledger) {
	t.Helper()
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			for t.Context().Err() == nil {
				_ = l.Ping(t.Context())
			}
		})
	}
	t.Cleanup(wg.Wait)
}

// PgBouncer lends the backend that was freed last. Here other clients change that order after the
// slot's connection has learned its backend, and before the probe's first round.
func TestPoolerIsFoundWhateverTheOrderOfItsBackends(t *testing.T) {
	t.Parallel()
	for _, freed := range [][]int{{1, 0}, {0, 1}, {0, 1, 2}, {0, 2, 1}, {0, 1, 2, 3}} {
		t.Run(fmt.Sprint(freed), func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			url := b.bouncerURL(t, devservices.PgBouncerOptions{PoolMode: "transaction", PoolSize: 20})
			var connections atomic.Int32 // counts down to the one before which the order changes
			password := func() (string, error) {
				if connections.Add(-1) == 0 {
					borrowBackends(t, url, freed)
				}
				return "", nil
			}
			s := b.open(cold.Config{URL: url, NoStatementCache: true, Password: password}).Slots("g")

			connections.Store(2)
			_, _, err := s.Hold(t.Context())
			require.NoError(t, s.Close(t.Context()))
			require.ErrorIs(t, err, cold.ErrPooled)
			require.LessOrEqual(t, connections.Load(), int32(0), "the order has changed")
		})
	}
}

// borrowBackends takes several backends of a pooler, and frees them in the given order. Number 0 is the one it got first.
func borrowBackends(t *testing.T, url string, freed []int) {
	t.Helper()
	var borrowed []pgx.Tx
	for range freed {
		conn, err := pgx.Connect(t.Context(), url)
		require.NoError(t, err)
		t.Cleanup(func() { _ = conn.Close(context.WithoutCancel(t.Context())) })
		tx, err := conn.Begin(t.Context())
		require.NoError(t, err)
		borrowed = append(borrowed, tx)
	}
	for _, n := range freed {
		require.NoError(t, borrowed[n].Rollback(t.Context()))
	}
}

// TestPoolerInSessionMode: a connection has its server process for itself.
func TestPoolerInSessionMode(t *testing.T) {
	t.Parallel()
	b := setup(t)
	l := b.through(t, devservices.PgBouncerOptions{PoolMode: "session", PoolSize: 20})
	first, second := l.Slots("g"), l.Slots("g")
	for want, s := range []*cold.Slots{first, second} {
		slot, _, err := s.Hold(t.Context())
		require.NoError(t, err)
		require.Equal(t, want, slot)
	}
	_, lost, err := second.Hold(t.Context())
	require.NoError(t, err)
	b.killLock(1)
	awaitClosed(t, "the loss of the lock", lost)
	slot, _, err := second.Hold(t.Context())
	require.NoError(t, err)
	require.Equal(t, 1, slot)
	require.NoError(t, first.Close(t.Context()))
	require.Eventually(t, func() bool {
		return b.one(`select count(*) from pg_locks where locktype = 'advisory' and objid = 0
			and database = (select oid from pg_database where datname = current_database())`) == "0"
	}, hung.Limit, 10*time.Millisecond)
	require.NoError(t, second.Close(t.Context()))
}
