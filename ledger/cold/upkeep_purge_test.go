package cold_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/sweep"
	"dedupledger/internal/dev/hung"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// purge sweeps t1:as2 once with the given purge_after, as if the group had no lag at caughtUp.
func (b *bundle) purge(after time.Duration, caughtUp time.Time) {
	b.Helper()
	b.purgeFlows(map[string]int64{"t1:as2": int64(after.Seconds())}, caughtUp)
}

// purgeFlows takes purge_after in seconds by tenant:flow, and returns how much it has deleted.
func (b *bundle) purgeFlows(after map[string]int64, caughtUp time.Time) (deleted sweep.Step) {
	b.Helper()
	store := cold.PurgeStore{Ledger: b.l}
	require.NoError(b, store.CaughtUp(b.Context(), "dedup", caughtUp))
	require.NoError(b, store.PrepareMonths(b.Context()))
	tables, err := store.Tables(b.Context())
	require.NoError(b, err)
	for _, table := range tables {
		for page := int64(0); page < table.Pages; page += 32 {
			step, err := store.Purge(b.Context(), table, page, 32, after)
			require.NoError(b, err)
			deleted.Rows += step.Rows
			deleted.Events += step.Events
		}
		require.NoError(b, store.Shrink(b.Context(), table))
	}
	return deleted
}

// left lists the keys of the rows, and then those of the events.
func (b *bundle) left() string {
	b.Helper()
	return b.one(`select concat((select string_agg(key, ' ' order by key) from dedup_ledger), ' | ',
		(select string_agg(coalesce(key, status), ' ' order by key) from dedup_event))`)
}

func TestPurgeKeepsWhatIsStillNeeded(t *testing.T) {
	t.Parallel()
	b, then := setup(t), time.Now().Add(-72*time.Hour)
	b.setClock(then)
	s := b.session(1, 0)
	s.run(
		as(0, "x", "old", "old-alias"), as(1, "x", "old"), as(2, "x", "by-alias", "old-alias"),
		as(3, "x", "open", "open-alias"), as(4, "x", "open"), as(5, "y", "open"), rec{offset: 6, reason: "key.missing"},
		rec{offset: 7, key: "live", payload: "x", window: 100 * time.Hour}, rec{offset: 8, key: "live", payload: "x"},
		rec{offset: 9, key: "recent", payload: "x", window: 50 * time.Hour}, rec{offset: 10, key: "other-flow", scope: "t1:as4", payload: "x"},
		as(11, "x", "resent"), as(12, "x", "resent"), as(13, "x", "uncommitted"))
	b.asked(ask{scope: "t1:as2", key: "api", payload: "x", attempt: "one", entry: "both"})
	b.exec(`update dedup_position set w_offset = 12`)
	all, counts := b.left(), b.hours()

	b.purge(24*time.Hour, then.Add(time.Hour))
	require.Equal(t, all, b.left(), "the group has lagged since")

	b.exec(`insert into dedup_tenant (tenant, held) values ('t1', true)`)
	b.purge(24*time.Hour, time.Now())
	require.Equal(t, all, b.left(), "the tenant is held")

	b.exec(`update dedup_tenant set held = false`)
	b.purge(24*time.Hour, time.Now())
	require.Equal(t, "api live open open-alias other-flow recent resent uncommitted | live open open resent INVALID", b.left())
	purged, err := b.l.Purged(t.Context())
	require.NoError(t, err)
	require.Len(t, purged, 1)
	require.WithinDuration(t, then, purged[0].Until, time.Millisecond)
	require.Equal(t, ledger.Purged{Scope: "t1:as2", TenantFlow: "t1:as2", Partition: s.key.Partition, Offset: 3, Until: purged[0].Until}, purged[0])

	b.exec(`update dedup_sighting set state = 'dismissed' where state = 'open'; update dedup_position set w_offset = d_offset`)
	b.purge(24*time.Hour, time.Now())
	require.Equal(t, "api live other-flow recent | live", b.left())
	require.Equal(t, counts, b.hours())
}

func TestPurgeWaitsForEveryGroupAndForGaps(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.setClock(time.Now().Add(-72 * time.Hour))
	s := b.session(1, 0)
	s.run(as(0, "x", "orphan"), as(1, "x", "old"))
	s.gap(ledger.GapLogStart, 0, 1)
	b.session(2, 0)
	b.exec(`update dedup_position set w_offset = d_offset, group_name = case topic when 'raw-2' then 'other' else group_name end`)
	b.purge(time.Hour, time.Now())
	require.Equal(t, "old orphan | ", b.left())
	b.exec(`update dedup_position set retired_at = now() where group_name = 'other'`)
	b.purge(time.Hour, time.Now())
	require.Equal(t, "orphan | ", b.left())
}

// The purge has chosen a row and waits for the scope lock, whose holder counts a duplicate.
func TestPurgeKeepsARowThatGetsADuplicateMeanwhile(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.setClock(time.Now().Add(-72 * time.Hour))
	b.session(1, 0).run(as(0, "x", "k", "alias"), as(1, "x", "k"), as(2, "x", "old"))
	b.exec(`update dedup_position set w_offset = d_offset`)
	tx := b.held(`select from dedup_scope for no key update`)
	done := make(chan struct{})
	go func() { defer close(done); b.purge(time.Hour, time.Now()) }()
	require.Eventually(t, func() bool {
		var waits bool
		return tx.QueryRow(t.Context(), `select exists (select from pg_locks where not granted and pg_backend_pid() = any(pg_blocking_pids(pid)))`).Scan(&waits) == nil && waits
	}, hung.Limit, 5*time.Millisecond)
	_, err := tx.Exec(t.Context(), `update dedup_ledger set retry_count = 2 where key = 'k'`)
	require.NoError(t, err)
	require.NoError(t, tx.Commit(t.Context()))
	<-done
	require.Equal(t, "alias k | k", b.left())
}

func TestPurgeFreesPastMonthsButNotExportedOnes(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for _, month := range []string{"2020-01", "2020-02"} {
		b.exec(`select dedup_month($1::text::timestamptz)`, month+"-15Z")
		b.exec(`insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_gate, scope, key, payload_sha256, hash_mode, flow)
			select i, t, t, t + interval '1h', 3, 't1:as2', i, sha256('x'), 'raw', 'as2'
			from generate_series(1, 6000) i, cast($1::text as timestamptz) t`, month+"-15Z")
	}
	b.exec(`insert into dedup_archive (created_at, sequence, part, month, state, sha256) values (now(), 1, 1, '2020-02', 'exported', '')`)
	b.purge(time.Hour, time.Now())
	require.Equal(t, "0 6000", b.one(`select pg_relation_size('dedup_ledger_2020_01') || ' ' || count(*) from dedup_ledger`))
}
