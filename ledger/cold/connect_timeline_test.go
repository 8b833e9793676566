package cold_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// onTimeline changes the timeline under open connections, as a pooler's change of server does.
func (b *bundle) onTimeline(n int) {
	b.exec(fmt.Sprintf(`create or replace function dedup_timeline() returns integer language sql as 'select %d'`, n))
}

func TestOlderTimelineIsRefused(t *testing.T) {
	t.Parallel()
	b := setup(t)
	beside := cold.Config{URL: b.url("dedup_app"), Servers: b.l.Servers()}
	single, err := cold.Connect(t.Context(), beside)
	require.NoError(t, err)
	defer single.Close(t.Context())

	b.onTimeline(1002)
	require.NoError(t, b.l.Ping(t.Context()))
	require.Error(t, single.Ping(t.Context()), "a connection to the former primary is closed")

	b.onTimeline(1001)
	for range 2 { // on an open connection, then on a new one
		err = b.l.Ping(t.Context())
		require.ErrorIs(t, err, ledger.ErrUnavailable)
		require.ErrorContains(t, err, "timeline 1001")
	}
	_, err = cold.Connect(t.Context(), beside)
	require.ErrorContains(t, err, "timeline 1001")
	_, _, err = b.l.Slots("g").Hold(t.Context())
	require.ErrorContains(t, err, "timeline 1001")
	_, err = b.l.Gaps(t.Context(), &ledger.GapsQuery{Tenants: tenants{"*"}})
	require.ErrorContains(t, err, "timeline 1001")
	require.NoError(t, b.open(cold.Config{}).Ping(t.Context()), "a restarted process accepts a restored backup")

	b.onTimeline(1003)
	require.NoError(t, b.l.Ping(t.Context()), "point-in-time recovery starts a newer timeline")
}

func TestTimelinesThatCannotBeCompared(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.onTimeline(1002)
	require.NoError(t, b.l.Ping(t.Context()))
	for _, start := range []int{-5, -9} { // without WAL functions
		b.onTimeline(start)
		require.NoError(t, b.l.Ping(t.Context()))
	}
	b.onTimeline(1)
	b.exec(`alter function pg_catalog.pg_control_system rename to hidden;
		create function pg_catalog.pg_control_system(out system_identifier bigint) language sql as 'select 7::bigint'`)
	require.NoError(t, b.l.Ping(t.Context()), "another cluster, as after pg_upgrade or pg_restore")
}
