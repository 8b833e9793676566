package archive

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/feature/archive/store"
)

func TestRunArchivesDueMonthsAndPurges(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 200)
	f.sql(`select dedup_month('2019-04-15'), dedup_month(now() - interval '13 months');
		update dedup_ledger set h = -1, last_seen_at = 'infinity', retry_count = 9223372036854775807 where key = 'hdr:3';
		insert into dedup_hour (hour, count, bytes, scope, status) select now() - n * interval '1 month', n, 1, 'acme:as2', 'NEW' from unnest('{83,85,1300}'::int[]) n`)
	require.Equal(t, []Outcome{{march, ResultDue, 200}, {april, ResultDue, 0}}, f.run(RunOptions{DryRun: true}))
	require.NoDirExists(t, filepath.Join(f.dir, ManifestPrefix))

	f.archivesWhole()
	recent := Month(f.value("to_char(now() - interval '13 months', 'YYYY-MM')"))
	_, err := f.Run(t.Context(), RunOptions{Month: recent})
	require.ErrorContains(t, err, "within months.keep")
	_, err = f.Run(t.Context(), RunOptions{Month: "2018-01"})
	require.ErrorContains(t, err, "2018-01 is not in PostgreSQL")
	_, err = f.Run(t.Context(), RunOptions{Month: "2999-01", KeepOnline: true})
	require.ErrorContains(t, err, "2999-01 has not ended")
	require.Equal(t, ResultExported, f.run(RunOptions{Month: recent, KeepOnline: true})[0].Result)
	require.Empty(t, f.run(RunOptions{Month: march}))
	require.Empty(t, f.run(RunOptions{}))
	require.True(t, f.online(recent))
	require.Equal(t, "168", f.value("select sum(count) from dedup_hour"))
	require.Equal(t, "{2019-03,2019-04}", f.value("select array_agg(place order by id) from dedup_action where kind = 'month.archive'"))

	f.sql("comment on table dedup_restored_2019_03 is 'expires 2020-01-01T00:00:00Z'")
	f.run(RunOptions{})
	require.Empty(t, f.value("to_regclass('dedup_restored_2019_03')"))
	require.NotEmpty(t, f.value("to_regclass('dedup_restored_2019_03_sighting')"))
}

const addPosition = `insert into dedup_position (seq, d_offset, w_offset, updated_at, partition, d_epoch, w_epoch, timeline, topic_id, claim, topic, group_name, outputs)
	values (1, 1000, 1000, now(), 2, 7, 7, 1, '` + topicID + `', gen_random_uuid(), 'raw', 'g', '{}');`

func TestMonthInUseIsKept(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12).fill(april, 12)
	for _, c := range []struct{ cause, message, cure string }{
		{"update dedup_ledger_2019_03 set expires_at = now() + '1d'", "2019-04 was not dropped: a window", "update dedup_ledger set expires_at = first_seen_at + '1d'"},
		{"alter table dedup_ledger add amount numeric", `column "amount" has the type "numeric"`, "alter table dedup_ledger drop amount"},
		{addPosition + "update dedup_position set w_offset = 6", "raw/2 whose outputs are not committed", "update dedup_position set w_offset = 11"},
		{"update dedup_sighting_2019_03 set state = 'open' where key is null", "open review items (1)", "update dedup_sighting set state = null"},
	} {
		f.sql(c.cause)
		f.refuses(c.message)
		f.sql(c.cure)
	}
	require.False(t, f.online(april), "a kept month does not stop the next")
	f.archivesWhole()
}

func TestChangeAfterTheExportBlocksTheDrop(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	f.at("dropping", func() {
		_, err := connect(t, f.url(template.AppURL)).Exec(t.Context(), "update dedup_ledger set retry_count = 99 where key = 'hdr:3'")
		require.NoError(t, err)
	})
	f.refuses("changed since its export")
	for _, change := range []string{
		"insert into dedup_sighting select * from dedup_sighting",
		`alter table dedup_ledger add "new flag" boolean default true, add note jsonb default '[1]'`,
		"alter table dedup_ledger_2019_03 disable trigger user; update dedup_ledger set drift_count = 5",
	} {
		f.at("dropping", func() { f.sql(change) })
		f.refuses("changed since its export")
	}
	f.archivesWhole()
	require.Equal(t, "12", f.value(`select count(*) from dedup_restored_2019_03 where "new flag"`))
}

func TestDropYieldsToALongTransaction(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	f.at("dropping", func() {
		f.sql("begin; update dedup_ledger set retry_count = 99")
		f.at("waiting for a table lock", func() { f.sql("commit") })
	})
	f.refuses("changed since its export")
}

func TestFlippedBitBlocksTheDrop(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	f.at("reading files back", func() { f.flip(acmeMarch) })
	f.refuses("does not match its SHA-256")
	f.refuses("delete that file")
	require.NoError(t, os.Remove(f.path(acmeMarch)))
	f.run(RunOptions{KeepOnline: true})
	for _, pattern := range []string{acmeMarch, "index/*/*", "manifests/*"} {
		f.flip(pattern)
		f.refuses("does not match its SHA-256")
		f.flip(pattern)
	}
	f.archivesWhole()
	require.Equal(t, "1", f.value("select count(*) from dedup_archive"), "an unchanged month is not published twice")
}

func TestLossyEncodingIsDetected(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	f.sql("alter table dedup_ledger alter h drop not null; update dedup_ledger set h = null")
	f.refuses("its rows differ from those in PostgreSQL")
}

// lostReplies stores each object but reports a failure.
type lostReplies struct{ store.Store }

func (s lostReplies) Put(ctx context.Context, name string, data []byte, o store.PutOptions) error {
	return errors.Join(s.Store.Put(ctx, name, data, o), errors.New("the reply was lost"))
}

func TestRunResumesAfterEveryUpload(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	f.Store = lostReplies{f.Store}
	for runs := 0; f.problems() == ""; runs++ { // until the manifest is stored
		require.Less(t, runs, 20)
		f.refuses("the reply was lost")
	}
	f.archivesWhole()
}

func TestRunNeedsTheLockTheOwnerAndItsOwnStore(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	f.run(RunOptions{KeepOnline: true})
	good := *f.Archive
	for message, change := range map[string]func(){
		"another process":          func() { f.Conn = f.db },
		"connected as dedup_app":   func() { f.Conn = connect(t, f.url(template.AppURL)) },
		"no archive is configured": func() { f.Store = nil },
		"directory must exist":     func() { f.Store = store.NewDir(filepath.Join(f.dir, "unmounted")) },
		"holds 0 of this ledger's": func() { f.Store = store.NewDir(t.TempDir()) },
	} {
		change()
		f.refuses(message)
		*f.Archive = good
	}
	f.sql("update dedup_ledger set retry_count = 99")
	f.at("writing the manifest", func() {
		require.NoError(t, f.Store.Put(t.Context(), manifestName(2), []byte(`{"format": 2}`), store.PutOptions{}))
	})
	f.refuses("another writer")
	f.refuses("has format 2")
	require.NoError(t, os.Remove(f.path(manifestName(2))))
	f.sql("update dedup_meta set ledger_id = gen_random_uuid()")
	f.refuses("archive of another ledger")
}

func TestMonthThatReturnsBecomesAnotherPart(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	f.run(RunOptions{})
	f.fill(march, 15).run(RunOptions{})
	require.EqualValues(t, 15, f.restore().Tables["dedup_restored_2019_03"])

	f.sql("truncate dedup_archive, dedup_archive_file") // as in an old backup
	f.fill(march, 3).refuses("dedup archive adopt")
	f.adopt()
	f.run(RunOptions{})
	require.EqualValues(t, 15, f.restore().Tables["dedup_restored_2019_03"])
	requireLookUp(t, f.searcher(), "hdr:3", 1, "")
	requireLookUp(t, f.searcher(), "hdr:15", 1, "")
	require.Empty(t, f.problems())
}

func TestVerifyDetectsTampering(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12).fill(april, 12)
	f.run(RunOptions{})
	aside := filepath.Join(t.TempDir(), "aside")
	for _, pair := range [][2]string{{acmeMarch, "tenant=acme/month=2019-04/ledger-*"}, {"index/2019-03/*", "index/2019-04/*"}, {manifestName(2), manifestName(1)}} {
		a, b := f.path(pair[0]), f.path(pair[1])
		f.flip(pair[0])
		require.Contains(t, f.problems(), filepath.Base(a)+": the content does not match")
		f.flip(pair[0])
		require.NoError(t, os.Rename(a, aside))
		require.Contains(t, f.problems(), filepath.Base(a)+": the object is missing")
		require.NoError(t, errors.Join(os.Rename(b, a), os.Rename(aside, b)))
		require.Contains(t, f.problems(), filepath.Base(b)+": the content does not match")
		require.NoError(t, errors.Join(os.Rename(a, aside), os.Rename(b, a), os.Rename(aside, b)))
		require.Empty(t, f.problems())
	}
	f.sql("truncate dedup_archive")
	data, err := os.ReadFile(f.path(manifestName(1)))
	require.NoError(t, errors.Join(err, os.WriteFile(f.path(manifestName(1)), append(data, ' '), 0o600)))
	require.Contains(t, f.problems(), "the chain is broken")
}

type ramDisk struct{ *store.Dir }

func (ramDisk) Ephemeral() string { return "a RAM disk" }

func TestEphemeralDirectoryIsRefused(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	f.Store, f.AllowEphemeral = ramDisk{store.NewDir(f.dir)}, false
	f.refuses("is on a RAM disk")
	require.NoDirExists(t, f.dir+"/"+ManifestPrefix)
	f.AllowEphemeral = true
	f.archivesWhole()
}

// PostgreSQL refuses deletes from a published table that has no replica identity.
func TestPublishedRestoredMonthCanBeErased(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	f.archivesWhole()
	f.sql("create publication p for table dedup_restored_2019_03, dedup_restored_2019_03_sighting, dedup_restored_2019_03_action")
	_, err := f.EraseTenant(t.Context(), &EraseOptions{Tenant: "acme"})
	require.NoError(t, err)
	require.Equal(t, "8", f.value("select count(*) from dedup_restored_2019_03"))
}
