//go:build long

package integration

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// refuseWALFunctions makes them fail in the bundle's database with Aurora's error.
func (b *bundle) refuseWALFunctions(t *testing.T) {
	t.Helper()
	for _, name := range []string{"pg_current_wal_insert_lsn", "pg_current_wal_lsn", "pg_current_wal_flush_lsn"} {
		psqlScript(t, b.db.AdminURL, fmt.Sprintf(`alter function pg_catalog.%[1]s rename to hidden_%[1]s;
			create function pg_catalog.%[1]s() returns pg_lsn language plpgsql as
			$$ begin raise 'wal_level must be set to ''logical''' using errcode = '55000'; end $$;`, name))
	}
}

// A failover loses commits. Neither the filter nor the API takes their keys for NEW.
func TestFailoverWithoutWALFunctions(t *testing.T) {
	t.Parallel()
	primary, err := shared.services.StartReplicable(t.Context(), "shared_buffers=32MB")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, primary.Close()) })
	b := newBundle(t, setup{Partitions: 2, Postgres: primary, Unprepared: true, Flows: `- {match: "acme:both", entry: both}`})
	b.refuseWALFunctions(t)
	b.migrate(t)
	b.ensureTopics(t)
	standby, err := shared.services.StartStandby(t.Context(), primary, "one", "shared_buffers=32MB")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, standby.Close()) })
	require.NoError(t, primary.SetSynchronous(t.Context(), "one"))
	requireFindings(t, b.doctor(t, 0), "ok ledger registration works", "ok ledger WAL functions are unavailable")

	both := "DEDUP_POSTGRES_URL=" + strings.Replace(b.db.AppURL, primary.Addr(), primary.Addr()+","+standby.Addr(), 1) + "&target_session_attrs=read-write"
	s := &behind{bundle: b, filter: b.start(t, 0, both), api: b.serve(t, both, "DEDUP_REDIS_PREFIX="+b.redisPrefix+"empty:")}
	s.send(t, "known", 4)
	require.NoError(t, primary.SetSynchronous(t.Context()))
	require.NoError(t, standby.Stop(t.Context()))
	s.lost = s.send(t, "lost", 6)
	before := ask[int](t, b, "select max(timeline) from dedup_position")
	require.Negative(t, before)

	require.NoError(t, primary.Kill())
	require.NoError(t, standby.Start(t.Context()))
	b.db.AdminURL = strings.Replace(b.db.AdminURL, primary.Addr(), standby.Addr(), 1)
	require.ErrorContains(t, b.query(t.Context(), "select dedup_timeline_1()", nil), "SQLSTATE 25006", "a standby is a lost primary")
	require.NoError(t, standby.Promote(t.Context()))
	require.NotEqual(t, before, ask[int](t, b, "select dedup_timeline_1()"))
	require.Equal(t, map[string]int{"SEEN": 6}, s.awaitVerdicts(t))
	s.send(t, "lost", 6)
	require.Equal(t, map[string]int{"NEW": 10, "SEEN": 6}, b.statuses(t))
	s.filter.awaitMetric(t, "dedup_learned_records_total", nil, func(v float64) bool { return v >= 6 })
}
