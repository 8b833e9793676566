package archive

import (
	"bytes"
	"crypto/sha256"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/setting"
	"dedupledger/ledger"
)

func TestHoldPreventsErasure(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(april, 12)
	f.run(RunOptions{})
	restored := f.fill(march, 12).copy()
	_, err := f.HoldTenant(t.Context(), &HoldOptions{Tenant: "Acme"})
	require.ErrorContains(t, err, "nothing is stored")
	f.hold(false)
	restored.adopt() // the hold outlives a restore
	f = restored

	for _, keep := range []bool{false, true} {
		_, err := f.erase(keep)
		require.ErrorContains(t, err, "legal hold")
	}
	require.Empty(t, f.audits("tenant.erase"))
	requireLookUp(t, f.searcher(), "hdr:6", 2, "")

	f.hold(true)
	require.Equal(t, "{begun,done}", f.audits("tenant.release"))
	_, err = f.HoldTenant(t.Context(), &HoldOptions{Tenant: "acme", Release: true})
	require.ErrorContains(t, err, "has not put acme on hold")
	_, err = f.erase(false)
	require.NoError(t, err)
}

func TestKeepArchiveArchivesOnlineRowsFirst(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12).fill(april, 12)
	want := []string{f.rows("dedup_ledger_2019_03"), f.rows("dedup_sighting_2019_03")}
	f.run(RunOptions{Month: march, KeepOnline: true})
	s, dir := f.searcher(), f.Store

	f.at("2019-04: writing the manifest", func() {
		f.sql("insert into dedup_sighting (seen_at, origin_gate, scope, key, status, payload_sha256, flow) values ('2019-04-09', 3, 'acme:as2', 'hdr:late', 'SEEN', '', 'as2')")
	})
	_, err := f.erase(true)
	require.ErrorContains(t, err, "still sending")
	require.Equal(t, "hdr:late", f.value("select key from dedup_sighting where scope = 'acme:as2'"), "a row that is not archived stays")
	f.Store = nil
	_, err = f.erase(true)
	require.ErrorIs(t, err, ErrNoStore)
	f.Store = dir
	_, err = f.erase(true)
	require.NoError(t, err)

	for range 2 { // while the months are online, and after their drop
		requireLookUp(t, s, "hdr:6", 2, "")
		requireLookUp(t, s, "hdr:7", 2, "")
		f.run(RunOptions{})
	}
	require.EqualValues(t, 2, f.restore().Tables["dedup_restored_2019_03_action"])
	require.Equal(t, want, []string{f.rows("dedup_restored_2019_03"), f.rows("dedup_restored_2019_03_sighting")})
	require.Empty(t, f.problems())

	f.Retention = setting.Day
	f.fill(may, 12).fill(monthOf(time.Now()), 12).sql("update dedup_ledger set expires_at = first_seen_at + '1ms'")
	e, err := f.EraseTenant(t.Context(), &EraseOptions{Tenant: "acme", DryRun: true})
	require.NoError(t, err)
	require.EqualValues(t, 12, e.RetainedRows, "March and April by their manifests, and this month; not May")
}

func TestRetentionCountsCalendarYears(t *testing.T) {
	t.Parallel()
	for keep, want := range map[time.Duration]string{10 * setting.Year: "2030-01-01", setting.Year: "2021-01-01", 30 * setting.Day: "2019-05-01"} {
		require.Equal(t, want, RetainUntil(march, keep).Format(time.DateOnly))
	}
}

func TestHourlyCountsFollowArchiveKeep(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.Retention = 10 * setting.Year
	f.sql(`insert into dedup_scope (scope) values ('acme:as2');
		insert into dedup_hour (hour, count, bytes, scope, status) select date_trunc('year', now()) - interval '10 years' - n * interval '1h', 1, 1, scope, 'NEW'
		from generate_series(0, 1) n, unnest('{acme:as2,beta:as2}'::text[]) scope`)
	f.hold(false)
	f.run(RunOptions{})
	require.Equal(t, "{acme:as2,acme:as2,beta:as2}", f.value("select array_agg(scope order by hour, scope) from dedup_hour"))
}

func TestVerifyComparesCatalogRetentionAndHead(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12).fill(april, 12)
	f.run(RunOptions{Month: march})
	saved, err := f.Verify(t.Context(), "")
	require.NoError(t, err)
	f.run(RunOptions{})
	for _, damage := range []string{
		"delete from dedup_archive_file where tenant = 'acme'", "update dedup_archive_file set tenant = 'other' where tenant = 'acme'",
		"update dedup_archive set state = 'replaced'", "update dedup_archive set state = 'exported'", "update dedup_archive set month = '2018-01'",
	} {
		f.sql(damage)
		require.Contains(t, f.problems(), "catalog", damage)
		r, err := f.Repair(t.Context(), &Change{})
		require.NoError(t, err)
		require.Equal(t, &Repairs{Catalog: 2}, r, damage)
		require.Empty(t, f.problems())
	}
	f.sql("delete from dedup_archive where sequence = 1")
	require.Contains(t, f.problems(), "the catalog lacks")
	f.adopt()
	requireLookUp(t, f.searcher(), "hdr:6", 2, "")

	for head, problems := range map[string]int{saved.Head: 0, hashOf(nil): 1} {
		v, err := f.Verify(t.Context(), "", head)
		require.NoError(t, err)
		require.Len(t, v.Problems, problems)
	}

	f.remove(acmeMarch)
	f.Retention = setting.Day
	_, err = f.ExportTenant(t.Context(), &TenantOptions{Tenant: "acme"}, t.TempDir())
	require.ErrorContains(t, err, "missing")
	f.sql("update dedup_archive set retain_until = '2000-01-01'")
	require.Contains(t, f.problems(), "the object is missing")
	_, err = f.Expire(t.Context(), &Change{Month: april})
	require.ErrorContains(t, err, "retained until 2120-01-01")
}

func TestExpireEndsRetention(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	f.Retention = setting.Year
	f.run(RunOptions{KeepOnline: true})
	f.sql("update dedup_ledger set retry_count = 41") // leaves the files of a replaced export
	f.run(RunOptions{})
	f.Retention = century
	f.fill(april, 12).run(RunOptions{})
	months, err := f.Expire(t.Context(), &Change{})
	require.NoError(t, err)
	require.Empty(t, months, "a longer archive.keep extends the retention")

	f.restore()
	f.Retention = setting.Year
	f.remove("tenant=acme-eu/month=2019-03") // by a lifecycle rule
	s := f.searcher()
	requireLookUp(t, s, "hdr:7", 1, "2019-03 unavailable")
	f.hold(false)
	months, err = f.Expire(t.Context(), &Change{DryRun: true})
	require.NoError(t, err)
	require.NotEmpty(t, f.value(restoredSQL+" limit 1"))
	require.Len(t, months, 1)
	requireLookUp(t, s, "hdr:8", 2, "")
	_, err = f.Expire(t.Context(), &Change{})
	require.ErrorContains(t, err, "files of [acme]")
	require.Empty(t, f.value(restoredSQL+" limit 1"))
	for key, rows := range map[string]int{"hdr:6": 2, "hdr:7": 1, "hdr:8": 1} {
		requireLookUp(t, s, key, rows, "")
	}
	require.Empty(t, f.problems())

	f.hold(true)
	for _, want := range []int{1, 0} {
		months, err = f.Expire(t.Context(), &Change{})
		require.NoError(t, err)
		require.Len(t, months, want)
	}
	left, err := filepath.Glob(filepath.Join(f.dir, "*", "*2019-03"))
	require.NoError(t, err)
	require.Empty(t, left)
	require.Equal(t, "{begun,done,begun,done}", f.audits("month.expire"))
	_, err = f.Restore(t.Context(), march, false)
	require.ErrorContains(t, err, "has expired")

	fresh := newFixtureFrom(t, template.Name, f.dir)
	for _, f := range []*fixture{f, fresh} {
		if f == fresh {
			f.adopt()
		}
		requireLookUp(t, f.searcher(), "hdr:6", 1, "")
		require.Empty(t, f.problems())
		exports, err := f.List(t.Context(), march)
		require.NoError(t, err)
		require.Equal(t, "expired", exports[0].State)
	}
}

func TestRecordAddressNamesSkippedMonths(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	f.sql(addPosition)
	f.run(RunOptions{})
	for include, reason := range map[bool]string{true: "unsupported", false: "excluded"} {
		q, skipped := f.searcher().Querier(include)
		_, err := q.At(t.Context(), &ledger.AtQuery{Tenants: everyone, Address: ledger.RecordAddress{Topic: "raw", Partition: 2, Offset: 6}})
		require.NoError(t, err)
		require.Len(t, skipped(), 1)
		require.Equal(t, reason, skipped()[0].Reason)
	}
}

func TestDamagedBloomFilterIsReported(t *testing.T) {
	t.Parallel()
	for _, rows := range []int{1000, 2 * groupRows} {
		f := newFixture(t)
		f.traffic(march, rows, 1)
		f.sql("update dedup_ledger set payload_sha256 = sha256('twice') where key in ((select min(key) from dedup_ledger), (select max(key) from dedup_ledger))")
		f.run(RunOptions{})
		search := func() (int, int) {
			q, skipped := f.searcher().Querier(true)
			page, err := q.Registrations(t.Context(), &ledger.RegistrationsQuery{Tenants: everyone, PayloadSHA256: new(sha256.Sum256([]byte("twice")))})
			require.NoError(t, err)
			return len(page.Items), len(skipped())
		}
		found, skipped := search()
		require.Equal(t, []int{2, 0}, []int{found, skipped})

		path := f.path("tenant=t0/*/ledger-*")
		data, err := os.ReadFile(path)
		require.NoError(t, err)
		p, err := openParquet(bytes.NewReader(data), int64(len(data)))
		require.NoError(t, err)
		c := p.Metadata().RowGroups[0].Columns[leavesOf(p.Schema())["payload_sha256"]].MetaData
		clear(data[c.BloomFilterOffset+20 : c.BloomFilterOffset+int64(c.BloomFilterLength)]) // spares its header
		require.NoError(t, os.WriteFile(path, data, 0o600))
		_, skipped = search()
		require.Equal(t, 1, skipped, "%d rows", rows)
	}
}

func TestLostIndexIsRebuilt(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	f.run(RunOptions{})
	s := f.searcher()
	for _, damage := range []func(){
		func() { f.remove("index") },
		func() { f.flip("index/*/*") },
		func() {
			_, err := f.erase(false)
			require.NoError(t, err)
			f.remove("index")
		},
		func() { f.remove("index") },
	} {
		damage()
		require.Contains(t, f.problems(), "dedup archive repair")
		r, err := f.Repair(t.Context(), &Change{})
		require.NoError(t, err)
		require.Equal(t, &Repairs{Indexes: 1}, r)
		requireLookUp(t, s, "hdr:7", 1, "")
		require.Empty(t, f.problems())
	}
}

func TestLaterExportsLeaveOutAnErasedTenant(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	_, err := f.erase(false)
	require.NoError(t, err)
	f.run(RunOptions{})
	require.NoDirExists(t, filepath.Join(f.dir, "tenant=acme"))
	require.EqualValues(t, 1, f.restore().Tables["dedup_restored_2019_03_action"])
}
