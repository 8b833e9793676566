package archive

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// withLiveTenant has the keys 3, 6, 9 and 12 of acme in their window. 3 and 9 are closed.
func withLiveTenant(t *testing.T) *fixture {
	t.Helper()
	f := newFixture(t).fill(march, 12)
	f.sql(`update dedup_ledger set first_seen_at = date_trunc('month', now()), expires_at = now() + '1 day';
		update dedup_sighting set row_first_seen_at = date_trunc('month', now()); update dedup_scope set max_window = 40 * 86400`)
	return f
}

func (f *fixture) exportToMove() *ImportOptions {
	f.t.Helper()
	o := &ImportOptions{Dir: f.t.TempDir(), Admit: func(context.Context, *Move) error { return nil }}
	_, err := f.ExportTenant(f.t.Context(), &TenantOptions{Tenant: "acme"}, o.Dir)
	require.NoError(f.t, err)
	return o
}

func TestAnImportIsRepeatedAndCarriesEveryColumn(t *testing.T) {
	t.Parallel()
	from, to := withLiveTenant(t), newFixture(t)
	o := from.exportToMove()
	requireImport := func(rows, sightings int64) {
		t.Helper()
		done, err := to.ImportTenant(t.Context(), o)
		require.NoError(t, err)
		require.Equal(t, []int64{rows, sightings, 0}, []int64{done.Rows, done.Sightings, done.Conflicts})
		for _, table := range []string{"dedup_ledger", "dedup_sighting"} {
			require.Equal(t, from.rows("(select * from "+table+" where scope = 'acme:as2')"), to.rows(table))
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	to.Progress = func(step string, done, _ int64) {
		if strings.HasPrefix(step, "importing") && done > 0 {
			cancel()
		}
	}
	_, err := to.ImportTenant(ctx, o)
	require.ErrorIs(t, err, context.Canceled)
	requireImport(0, 4)
	requireImport(0, 0)

	t.Log("a later export brings a reopen")
	from.sql(`update dedup_ledger set closed_at = now(), closed_by = 'reopened' where key = 'hdr:6'`)
	var outdated string
	o = from.exportToMove()
	o.Outdate = func(_ context.Context, tenant string) error { outdated = tenant; return nil }
	requireImport(0, 0)
	require.Equal(t, "acme", outdated)

	t.Log("and a rejection, but not its count")
	from.sql(`select dedup_give_back(false, 'erp', 'unknown supplier', scope, key, first_seen_at, delivery, 'raw/0/12', false)
		from dedup_ledger, dedup_versions(scope, key, first_seen_at) where key = 'hdr:12' limit 1`)
	o = from.exportToMove()
	for range 2 {
		_, err = to.ImportTenant(t.Context(), o)
		require.NoError(t, err)
	}
	require.Equal(t, "{pass}", to.value(`select array_agg(wanted) from dedup_ledger, dedup_rejections(scope, key, first_seen_at) r,
		dedup_wanted(scope, key, first_seen_at, r.payload, r.version, null)`))
	require.Empty(t, to.rows("dedup_handled"))
}

func TestAnImportLeavesOutWhatMustHoldNothingBack(t *testing.T) {
	t.Parallel()
	from, to := withLiveTenant(t), withLiveTenant(t)
	from.sql(`update dedup_ledger set expires_at = now() where key = 'hdr:3';
		insert into dedup_position (topic_id, partition, topic, group_name, d_epoch, d_offset, w_epoch, w_offset, seq, timeline, claim, outputs, updated_at)
		select origin_topic, 0, 'raw', 'g', 7, 13, 7, 13, 1, 1, origin_topic, '{}', now() from dedup_ledger where key = 'hdr:12';
		insert into dedup_gap (found_at, topic_id, partition, from_epoch, from_offset, to_epoch, to_offset, kind)
		select now(), topic_id, 0, 7, 12, 7, 13, 'skip' from dedup_position`)
	to.sql(`delete from dedup_ledger where key <> 'hdr:6'; update dedup_ledger set origin_offset = 99`)
	done, err := to.ImportTenant(t.Context(), from.exportToMove())
	require.NoError(t, err)
	require.EqualValues(t, 1, done.Conflicts)
	require.Equal(t, "{9,99}", to.value(`select array_agg(origin_offset order by origin_offset) from dedup_ledger`))
}

func TestADamagedExportImportsNothing(t *testing.T) {
	t.Parallel()
	from, to := withLiveTenant(t), newFixture(t)
	for _, pattern := range []string{sumsFile, moveFile, "*/*/sighting-*"} {
		o := from.exportToMove()
		names, err := filepath.Glob(filepath.Join(o.Dir, pattern))
		require.NoError(t, err)
		require.NoError(t, os.Remove(names[0]))
		_, err = to.ImportTenant(t.Context(), o)
		require.ErrorContains(t, err, "no complete export")
		require.NoError(t, os.WriteFile(names[0], []byte("{}"), 0o600))
		_, err = to.ImportTenant(t.Context(), o)
		require.ErrorIs(t, err, errChanged)
	}
	require.Empty(t, to.rows("dedup_ledger")+to.rows("dedup_scope"))
}
