package archive

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/ledgerdb"
	"dedupledger/internal/dev/hung"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

var packSeeds = flag.Uint64("pack-seeds", 1, "the seeds for which TestPacksEqualRows draws traffic")

// Two ledgers get the same traffic. One packs the events of plain resends, and the other stores each as a row.
//
//suite:full
func TestPacksEqualRows(t *testing.T) {
	t.Parallel()
	for seed := range *packSeeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { comparePacksWithRows(t, seed) })
	}
}

func comparePacksWithRows(t *testing.T, seed uint64) {
	packed := newFixture(t)
	rows := newFixture(t)
	rows.sql(ledgerdb.NeverPackSQL)
	packed.registerResends(seed)
	rows.registerResends(seed)
	require.Equal(t, "0", rows.value("select count(*) from dedup_pack"))
	require.Equal(t, "6", packed.value("select count(distinct (tableoid, split_part(scope, ':', 1))) from dedup_pack"), "each tenant and month")

	for _, step := range []struct {
		name string
		run  func(f *fixture) any
	}{
		{"a tenant's export", func(f *fixture) any { return f.exported("acme") }},
		{"an import of events that it has", func(f *fixture) any { return f.importedAgain() }},
		{"an export that stays online", func(f *fixture) any { return f.run(RunOptions{Month: march, KeepOnline: true}) }},
		{"an erasure's dry run", func(f *fixture) any { return f.erased(EraseOptions{Tenant: "beta", DryRun: true}) }},
		{"an erasure", func(f *fixture) any { return f.erased(EraseOptions{Tenant: "beta"}) }},
		{"an erasure that keeps the archive", func(f *fixture) any { return f.erased(EraseOptions{Tenant: "gamma", KeepArchive: true}) }},
		{"archiving", func(f *fixture) any { return f.run(RunOptions{}) }},
		{"an archived tenant's export", func(f *fixture) any { return f.exported("acme") }},
		{"a restore", func(f *fixture) any {
			f.restore()
			return f.rows("dedup_restored_2019_03_sighting")
		}},
	} {
		require.Equal(t, step.run(rows), step.run(packed), step.name)
		require.Equal(t, rows.rows("dedup_event"), packed.rows("dedup_event"), "the events after %s", step.name)
		require.Equal(t, eventFiles(t, rows.dir), eventFiles(t, packed.dir), "the files after %s", step.name)
	}
	require.Len(t, eventFiles(t, packed.dir), 4, "two months of acme and gamma")
	require.Empty(t, packed.value("to_regclass('dedup_pack_2019_03')"))
	require.Empty(t, packed.problems())
}

func TestAChangedPackBlocksTheDrop(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.registerResends(0)
	f.at("dropping", func() { f.sql("insert into dedup_pack select * from dedup_pack_2019_03 limit 1") })
	f.refuses("changed since its export")
}

func TestAnErasureKeepsAPackThatIsNotArchived(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.registerResends(0)
	f.at("2019-04: writing the manifest", func() {
		f.sql("insert into dedup_pack select * from dedup_pack_2019_04 where scope like 'acme:%' limit 1")
	})
	_, err := f.erase(true)
	require.ErrorContains(t, err, "still sending")
	require.Equal(t, "1", f.value("select count(*) from dedup_pack where scope like 'acme:%'"))
}

func TestATenantsPacksAreFoundByIndex(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.registerResends(0)
	tx, err := f.db.Begin(t.Context())
	require.NoError(t, err)
	_, err = tx.Exec(t.Context(), "set local enable_seqscan = off") // so few packs would not need an index
	require.NoError(t, err)

	var plans strings.Builder
	for _, s := range (&TenantOptions{Tenant: "acme"}).sources() {
		var plan string
		require.NoError(t, tx.QueryRow(t.Context(), "explain (format yaml) select"+s.from()).Scan(&plan))
		plans.WriteString(plan)
	}
	require.NoError(t, tx.Rollback(t.Context()))
	require.Contains(t, plans.String(), "dedup_pack_2019_03_scope_seen_at_idx")
}

// exported returns the counts and the events' files of a tenant's export.
func (f *fixture) exported(tenant string) []any {
	f.t.Helper()
	dir := f.t.TempDir()
	counts, err := f.ExportTenant(f.t.Context(), &TenantOptions{Tenant: tenant}, dir)
	require.NoError(f.t, err)
	files := eventFiles(f.t, dir)
	require.NotEmpty(f.t, files)
	return []any{counts, files}
}

// importedAgain imports acme's export into the ledger that wrote it, as when a tenant moves back.
func (f *fixture) importedAgain() *Imported {
	f.t.Helper()
	done, err := f.ImportTenant(f.t.Context(), f.exportToMove())
	require.NoError(f.t, err)
	require.Positive(f.t, done.ExportedSightings)
	require.Zero(f.t, done.Sightings)
	return done
}

func (f *fixture) erased(o EraseOptions) *Erasure {
	f.t.Helper()
	erasure, err := f.EraseTenant(f.t.Context(), &o)
	require.NoError(f.t, err)
	require.Positive(f.t, erasure.Sightings)
	return erasure
}

// eventFiles lists the folder and hash of each file of events.
func eventFiles(t testing.TB, dir string) (files []string) {
	t.Helper()
	names, err := fs.Glob(os.DirFS(dir), "tenant=*/*/sighting-*")
	require.NoError(t, err)
	for _, name := range names {
		data, err := os.ReadFile(filepath.Join(dir, name))
		require.NoError(t, err)
		files = append(files, filepath.Dir(name)+" "+hashOf(data))
	}
	return files
}

// registerResends filters drawn traffic in March and in April, and dismisses its review items.
func (f *fixture) registerResends(seed uint64) {
	f.t.Helper()
	ctx := f.t.Context()
	l, err := cold.Open(ctx, cold.Config{URL: f.url(template.AppURL), ConnectTimeout: hung.Limit, StatementTimeout: hung.Limit})
	require.NoError(f.t, err)
	defer l.Close()

	position := ledger.PositionKey{Partition: ledger.Partition{Topic: ledger.TopicID{1}}, Topic: "raw", Group: "dedup"}
	advance := ledger.Advance{Partition: position.Partition, Token: ledger.NewFencingToken()}
	_, err = l.OpenPosition(ctx, position, advance.Token, ledger.Position{}, nil)
	require.NoError(f.t, err)
	_, _, err = l.MarkInSync(ctx, []ledger.Advance{advance})
	require.NoError(f.t, err)

	random := rand.New(rand.NewPCG(seed, 0))
	register := f.value("select pg_get_functiondef('dedup_register'::regproc)")
	for _, day := range []int{15, 20, 32} {
		now := time.Date(2019, time.March, day, 0, 0, 0, 0, time.UTC)
		f.sql("select dedup_month($1)", now)
		f.sql(strings.Replace(register, "clock_timestamp()", "timestamptz '"+now.Format(time.RFC3339)+"'", 1))

		records := drawResends(random, now, advance.Decided.Offset)
		advance.NewD = records[len(records)-1].Origin.Next()
		answer, err := l.Register(ctx, &ledger.Chunk{Ingress: ledger.IngressKafka, Registrations: records, Advances: []ledger.Advance{advance}})
		require.NoError(f.t, err)
		advance.Seq = answer.Seqs[0]
		advance.Decided = advance.NewD
	}
	f.sql("update dedup_position set w_offset = d_offset; update dedup_sighting set state = 'dismissed' where state = 'open'")
}

// drawResends returns a burst of each tenant, and then lone records. gamma's keys are so long that
// PostgreSQL stores its packs out of line.
func drawResends(random *rand.Rand, now time.Time, offset int64) (records []ledger.Registration) {
	const burst = 70
	scopes := []string{"acme:as2", "acme:sftp", "beta:as2", "gamma:as2"}
	for i := range len(scopes)*burst + 8 {
		scope := scopes[i%len(scopes)]
		if i < len(scopes)*burst {
			scope = scopes[i/burst]
		}
		key := fmt.Sprint("hdr:", random.IntN(10))
		if scope == "gamma:as2" {
			key += strings.Repeat("-", 195)
		}
		version := random.IntN(12) / 11
		records = append(records, ledger.Registration{
			Origin:     ledger.Origin{Ingress: ledger.IngressKafka, Topic: ledger.TopicID{1}, Offset: offset + int64(i)},
			TenantFlow: scope, Keys: []ledger.Key{{Scope: scope, Key: key, Window: 10 * 24 * time.Hour}},
			PayloadSHA256: sha256.Sum256(fmt.Append(nil, key, version)), HashMode: ledger.HashRaw,
			SourceService: []string{"gateway", ""}[random.IntN(10)/9], RecordTime: now.Add(-time.Duration(i) * time.Second),
		})
	}
	return records
}
