package archive

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/installation"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/feature/archive/store"
	"dedupledger/ledger"
)

func (f *fixture) runError(o RunOptions) error {
	_, err := f.Run(f.t.Context(), o)
	return err
}

func TestDamagedArchiveStopsTheNextDrop(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(april, 12).fill(may, 12)
	f.run(RunOptions{})
	f.fill(march, 12).flip(manifestName(1))
	f.refuses("00000001.json: the content does not match")
	r, err := f.Restore(t.Context(), may, false)
	require.NoError(t, err, "a month needs only its own manifest")
	require.EqualValues(t, 12, r.Tables["dedup_restored_2019_05"])
	f.flip(manifestName(1))

	path := f.path("tenant=acme/month=2019-04/ledger-*")
	require.NoError(t, os.Truncate(path, 10))
	f.refuses(filepath.Base(path))
	require.NoError(t, os.Remove(path))
	f.refuses(filepath.Base(path))

	_, err = f.Forget(t.Context(), &Change{})
	require.ErrorContains(t, err, "only copy of [2019-04]")
	loss, err := f.Forget(t.Context(), &Change{Month: april, Force: true})
	require.NoError(t, err)
	require.Equal(t, &Loss{Files: 1, Rows: 4, OnlyCopy: []Month{april}}, loss)
	f.archivesWhole()
	requireLookUp(t, f.searcher(), "hdr:6", 2, "2019-04 unavailable")
	requireLookUp(t, f.searcher(), "hdr:7", 3, "2019-04 unavailable")
	_, err = f.Forget(t.Context(), &Change{Force: true})
	require.ErrorContains(t, err, "nothing is missing")
}

func TestDamagedRecordsCanBeGivenUp(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(april, 12).fill(may, 12)
	f.run(RunOptions{})
	_, err := f.erase(false)
	require.NoError(t, err)
	f.flip(manifestName(1))
	f.remove(manifestName(3)) // the erasure
	f.remove(custodyName(2))
	r, err := f.Restore(t.Context(), may, false)
	require.NoError(t, err)
	require.EqualValues(t, 8, r.Tables["dedup_restored_2019_05"])

	loss, err := f.Forget(t.Context(), &Change{Force: true})
	require.NoError(t, err)
	require.Equal(t, &Loss{Manifests: 2, OnlyCopy: []Month{april}}, loss)
	f.fill(march, 12).run(RunOptions{})
	require.Empty(t, f.problems())
	requireLookUp(t, f.searcher(), "hdr:7", 3, "")

	fresh := newFixtureFrom(t, template.Name, f.dir)
	fresh.adopt()
	require.Empty(t, fresh.problems())
	requireLookUp(t, fresh.searcher(), "hdr:7", 2, "2019-04 unavailable")
}

func TestCopiedDatabaseMayNotWrite(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(april, 12)
	f.run(RunOptions{})
	staging := f.fill(march, 12).copy()
	before, err := os.ReadDir(filepath.Join(f.dir, ManifestPrefix))
	require.NoError(t, err)

	_, err = staging.erase(false)
	require.ErrorContains(t, err, "is a copy")
	staging.refuses("is a copy")
	_, expire := staging.Expire(t.Context(), &Change{})
	_, repair := staging.Repair(t.Context(), &Change{})
	_, forget := staging.Forget(t.Context(), &Change{Force: true})
	_, hold := staging.HoldTenant(t.Context(), &HoldOptions{Tenant: "acme-eu"})
	for _, err := range []error{expire, repair, forget, hold} {
		require.ErrorIs(t, err, ErrNotOwner)
	}
	after, err := os.ReadDir(filepath.Join(f.dir, ManifestPrefix))
	require.NoError(t, err)
	require.Len(t, after, len(before))
	require.Empty(t, staging.problems(), "a copy may read")
	f.archivesWhole()

	// A copy with an archive of its own starts afresh.
	staging.Store = store.NewDir(t.TempDir())
	_, err = staging.Forget(t.Context(), &Change{Force: true})
	require.NoError(t, err)
	staging.archivesWhole()
}

func TestCopyBesideItsOriginalMayNotAdopt(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(april, 12)
	f.run(RunOptions{})
	setHome := func(on *fixture, address string) {
		_, err := on.db.Exec(t.Context(), "update dedup_home set addresses = array[$1]", address)
		require.NoError(t, err)
	}
	_, err := f.db.Exec(t.Context(), "update dedup_home set database_id = dedup_database(), server_id = dedup_server()")
	require.NoError(t, err)
	setHome(f, installation.Addresses(&f.Conn.Config().Config)[0])
	staging := f.fill(march, 12).copy()

	_, err = staging.Adopt(t.Context(), &Change{Reason: "test"})
	require.ErrorContains(t, err, "dedup copy declare")
	f.archivesWhole()

	stopped, err := devservices.FreePort()
	require.NoError(t, err)
	setHome(staging, fmt.Sprintf("127.0.0.1:%d/dedup", stopped))
	staging.adopt()
}

func TestPreviousWriterLearnsOfTheAdoption(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(april, 12)
	f.run(RunOptions{})
	other := f.fill(march, 12).copy()
	other.adopt()
	other.hold(false)
	f.refuses(": another database has adopted the archive")
	require.NotContains(t, f.runError(RunOptions{}).Error(), "remove")
	f.adopt()
	_, err := f.erase(false)
	require.ErrorContains(t, err, "--release --reason", "the hold outlives taking the archive back")
}

func TestForeignManifestIsNeverAdoptedByARun(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(april, 12)
	f.run(RunOptions{})
	f.fill(march, 12)
	first, err := f.readManifest(t.Context(), 1, "")
	require.NoError(t, err)
	for _, m := range []*manifest{{Erased: "acme"}, {Month: april, Part: 1}} {
		m.Format, m.Ledger, m.Sequence, m.Previous = 1, first.Ledger, 2, first.sha256
		data, err := json.Marshal(m)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(f.dir, manifestName(2)), data, 0o600))
		f.refuses("did not write manifests/00000002.json")
		require.Contains(t, f.problems(), "00000002.json is unknown")
		r, err := f.Restore(t.Context(), april, false)
		require.NoError(t, err)
		require.EqualValues(t, 12, r.Tables["dedup_restored_2019_04"])
	}
	_, err = f.Adopt(t.Context(), &Change{})
	require.ErrorContains(t, err, "would replace the only copy of 2019-04")
	f.remove(manifestName(2))
	f.archivesWhole()
}

func TestRestoredMonthIsMergedByContent(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]string{
		"fewer rows":             "delete from dedup_ledger where origin_offset > 50; delete from dedup_sighting where key is null; delete from dedup_action where kind = 'skip'",
		"as many, but different": "update dedup_ledger set key = key || 'b', h = dedup_digest(scope, key || 'b') where origin_offset > 50",
		"older counters":         "update dedup_ledger set retry_count = 0, last_seen_at = first_seen_at",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t).fill(march, 100)
			restored := f.copy()
			want := []string{f.rows("dedup_ledger"), f.rows("dedup_sighting"), f.rows("dedup_action")}
			f.run(RunOptions{})
			restored.sql(change)
			added := restored.value("select count(*) from dedup_ledger where key like '%b'")

			restored.adopt()
			s := restored.searcher()
			for range 2 { // while the month is online, and after its drop
				requireLookUp(t, s, "hdr:6", 1, "")
				requireLookUp(t, s, "hdr:99", 1, "")
				restored.run(RunOptions{})
			}
			restored.restore()
			require.Equal(t, want, []string{
				restored.rows("(select * from dedup_restored_2019_03 where key not like '%b')"),
				restored.rows("dedup_restored_2019_03_sighting"), restored.rows("dedup_restored_2019_03_action"),
			})
			require.Equal(t, added, restored.value("select count(*) from dedup_restored_2019_03 where key like '%b'"))
			require.Empty(t, restored.problems())
			require.ErrorIs(t, f.runError(RunOptions{}), ErrNotOwner, "the previous writer stops")
		})
	}
}

// The first restore has some of the month's rows, and the second none.
func TestTwoRestoresListARowOnce(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.run(RunOptions{})
	older := f.copy()
	newer := f.fill(march, 100).copy()
	f.run(RunOptions{KeepOnline: true})
	newer.sql("delete from dedup_ledger where origin_offset > 50")
	newer.adopt()
	older.adopt()
	for _, key := range []string{"hdr:6", "hdr:99"} {
		requireLookUp(t, older.searcher(), key, 1, "")
	}
	require.Empty(t, older.problems())
}

func TestAdoptionNamesAnExportThatItCannotRewrite(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 100)
	restored := f.copy()
	f.run(RunOptions{KeepOnline: true})
	restored.sql("delete from dedup_ledger where origin_offset > 50")
	f.remove(acmeMarch)
	_, err := restored.Adopt(t.Context(), &Change{Reason: "test"})
	require.ErrorIs(t, err, errNotTrimmed)
	require.ErrorContains(t, err, "tenant=acme")
	_, err = restored.Forget(t.Context(), &Change{})
	require.NoError(t, err)
	restored.adopt()
}

func TestExportThatCannotBeComparedIsNotReplaced(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	f.run(RunOptions{KeepOnline: true})
	f.remove(acmeMarch)
	f.sql("delete from dedup_ledger where key = 'hdr:6'")
	f.refuses("may hold rows that PostgreSQL lacks")
	_, err := f.Forget(t.Context(), &Change{})
	require.NoError(t, err)
	f.archivesWhole()
}

func TestErasedTenantIsNotArchivedAgain(t *testing.T) {
	t.Parallel()
	for keep, command := range map[bool]string{false: "`dedup tenant erase acme`", true: "`dedup tenant erase acme --keep-archive`"} {
		f := newFixture(t).fill(march, 12)
		restored := f.copy()
		_, err := f.erase(keep)
		require.NoError(t, err)

		plan, err := restored.Adopt(t.Context(), &Change{DryRun: true})
		require.NoError(t, err)
		require.Empty(t, restored.rows("dedup_tenant"))
		adoption := restored.adopt()
		require.Equal(t, adoption.Undone, plan.Undone)
		restored.refuses(command)
		require.ErrorContains(t, restored.runError(RunOptions{KeepOnline: true}), command)
		require.Len(t, adoption.Undone, 1)
		rows := 1
		if !keep {
			_, err = restored.erase(true)
			require.ErrorContains(t, err, command)
			rows = 0
		}
		_, err = restored.erase(keep)
		require.NoError(t, err)
		restored.run(RunOptions{})
		requireLookUp(t, restored.searcher(), "hdr:6", rows, "")
		require.Empty(t, restored.problems())
	}
}

// The archive notes only a tenant's last erasure, which here keeps what came after the first.
func TestRepeatedErasureArchivesOnlyNewRows(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	restored := f.copy()

	_, err := f.erase(false)
	require.NoError(t, err)
	f.fill(april, 12)
	_, err = f.erase(true)
	require.NoError(t, err)

	restored.adopt()
	restored.fill(monthOf(monthOf(time.Now()).end()), 12)
	e, err := restored.EraseTenant(t.Context(), &EraseOptions{
		Tenant: "acme", KeepArchive: true, Live: true,
		Evict: func(context.Context, []ledger.Key) error { return nil },
	})
	require.NoError(t, err)

	require.EqualValues(t, 4, e.ArchivedRows, "those from after the erasures")
	require.Equal(t, "0", restored.value("select count(*) from dedup_ledger where scope like 'acme:%'"))
	require.Equal(t, "0", restored.value("select count(*) from dedup_archive_file join dedup_archive using (sequence) where tenant = 'acme' and month = '2019-03'"))
	require.Empty(t, restored.problems())
}

// The first erasure found the rows in the archive alone. The restore has put their month online again.
func TestRepeatedErasureKeepsArchivedRowsSearchable(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	restored := f.copy()
	f.run(RunOptions{})
	_, err := f.erase(true)
	require.NoError(t, err)

	restored.adopt()
	for range 2 {
		_, err = restored.erase(true)
		require.NoError(t, err)
		requireLookUp(t, restored.searcher(), "hdr:6", 1, "")
	}

	restored.run(RunOptions{})
	requireLookUp(t, restored.searcher(), "hdr:6", 1, "")
	require.Empty(t, restored.problems())
}

// The filter repeats an erasure without the archive, so the rows that it was to keep are only in a month's export.
func TestSearchNamesTheMonthFromWhichAFilterHasErasedKeptRows(t *testing.T) {
	t.Parallel()
	for _, adoptFirst := range []bool{false, true} {
		f := newFixture(t).fill(march, 12)
		f.run(RunOptions{KeepOnline: true})
		restored := f.copy()
		f.run(RunOptions{})
		_, err := f.erase(true)
		require.NoError(t, err)
		requireLookUp(t, f.searcher(), "hdr:6", 1, "")

		if adoptFirst {
			restored.adopt()
		}
		restored.sql(`select dedup_decisions(jsonb_build_object('topicId', $1::text, 'from', 0, 'to', 1, 'writtenTo', 'x', 'decisions', $2::text::jsonb))`,
			topicID, f.value("select jsonb_agg(doc) from dedup_decision"))
		requireLookUp(t, restored.searcher(), "hdr:6", 1, "")
		restored.sql("do $$ begin while dedup_erase() is not null loop end loop; end $$")
		requireLookUp(t, restored.searcher(), "hdr:6", 0, string(march)+" unavailable")

		restored.adopt()
		requireLookUp(t, restored.searcher(), "hdr:6", 1, "")
	}
}

func TestLostDatabaseAdoptsItsArchive(t *testing.T) {
	t.Parallel()
	lost := newFixture(t).fill(april, 12)
	lost.run(RunOptions{})
	f := newFixtureFrom(t, template.Name, lost.dir)
	f.sql("update dedup_meta set ledger_id = gen_random_uuid()")
	s := f.searcher()
	requireLookUp(t, s, "hdr:6", 0, "2019-04 unavailable")
	for who, want := range map[access]string{"acme": "2019-04 excluded", "other": ""} {
		_, skipped := lookUp(t, s, false, who, "hdr:6")
		require.Equal(t, want, skipped)
	}
	_, err := f.ExportTenant(t.Context(), &TenantOptions{Tenant: "acme"}, t.TempDir())
	require.ErrorIs(t, err, ErrNotOwner)
	_, err = f.Restore(t.Context(), april, false)
	require.NoError(t, err)

	plan, err := f.Adopt(t.Context(), &Change{DryRun: true})
	require.NoError(t, err)
	require.Len(t, plan.Manifests, 1)
	f.fill(march, 12).refuses("dedup archive adopt")
	require.Equal(t, plan.Manifests, f.adopt().Manifests)
	require.Equal(t, "{begun,done}", f.audits("catalog.adopt"))
	f.archivesWhole()
	requireLookUp(t, s, "hdr:6", 2, "")
}

func TestDeletedTrialIsForgotten(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	f.run(RunOptions{KeepOnline: true})
	require.NoError(t, os.RemoveAll(f.dir))
	_, err := f.Forget(t.Context(), &Change{})
	require.NoError(t, err)
	require.NoError(t, os.Mkdir(f.dir, 0o700))
	f.archivesWhole()
	require.Equal(t, "{begun,done}", f.audits("catalog.forget"))

	f.Store = store.NewDir(t.TempDir()) // a wrong setting
	_, err = f.Forget(t.Context(), &Change{})
	require.ErrorContains(t, err, "only copy of [2019-03]")
	_, err = f.Forget(t.Context(), &Change{Force: true})
	require.NoError(t, err)
	f.Store = store.NewDir(f.dir)
	f.adopt()
	requireLookUp(t, f.searcher(), "hdr:6", 1, "")
}
