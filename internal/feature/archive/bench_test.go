package archive

import (
	"bytes"
	"context"
	"crypto/sha256"
	"flag"
	"fmt"
	"runtime/debug"
	"runtime/metrics"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

var (
	benchRows    = flag.Int("rows", 1_000_000, "ledger rows in each benchmark")
	benchTenants = flag.Int("tenants", 10, "tenants that share them")
	benchMonths  = flag.Int("months", 84, "archived months in BenchmarkLookUp and BenchmarkRequests")
	benchSelect  = flag.Bool("select", true, "also time the export's query alone")
)

// traffic adds EDIFACT interchanges from 997 senders, at irregular times throughout the
// month. The payload of row n is "MONTH n". To insert quickly, it uses two sessions, inlines
// dedup_digest, and does without indexes and WAL, which the export does not read.
func (f *fixture) traffic(m Month, rows, tenants int) {
	f.t.Helper()
	f.sql(f.value("select 'drop index ' || string_agg(indexrelid::regclass::text, ', ') from pg_index where indrelid = 'dedup_ledger'::regclass"))
	f.sql(fmt.Sprintf("select dedup_month('%s-15'); alter table %s set unlogged", m, m.table(kindLedger)))
	insert := fmt.Sprintf(`insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset,
		scope, key, payload_sha256, hash_mode, source_service, flow)
	select ('x' || encode(sha256(textsend(scope) || '\x00'::bytea || textsend(key)), 'hex'))::bit(64)::bigint,
		t, t, t + '30d', 1, '%[4]s', n %% %[3]d %% 12, 3, n, scope, key, sha256(('%[1]s ' || n)::bytea), 'raw', 'gateway', 'edifact'
	from (select generate_series($1::int, $2::int) n) s, lateral (select '%[1]s-01Z'::timestamptz + interval '27d' * ((n + hashint4(n) / 5e9::float8) / %[2]d) t,
		't' || n %% %[3]d || ':edifact' scope,
		'edifact:' || 4098765000000 + abs(hashint4(n) %% 997) || ':14/4012345000023:14/%[1]s' || lpad(n::text, 8, '0') as key offset 0) x`, m, rows, tenants, topicID)
	require.NoError(f.t, parallel(f.t.Context(), 2, 2, func(ctx context.Context, i int) error {
		_, err := []*pgx.Conn{f.db, f.Conn}[i].Exec(ctx, insert, i*rows/2+1, (i+1)*rows/2)
		return err
	}))
}

func (f *fixture) archivedBytes() (total float64) {
	exports, err := f.List(f.t.Context(), "")
	require.NoError(f.t, err)
	for _, e := range exports {
		total += float64(e.Bytes)
	}
	return total
}

// logBytes shows what the bytes of an archived row are spent on.
func (f *fixture) logBytes(rows float64) {
	m, err := f.readManifest(f.t.Context(), 1, "")
	require.NoError(f.t, err)
	parts := map[string]int64{}
	for _, file := range m.Files {
		if file.Kind == kindIndex {
			parts["(index)"] += file.Bytes
			continue
		}
		data, _, err := file.fetch(f.t.Context(), f.Store, m.Month)
		require.NoError(f.t, err)
		p, err := openParquet(bytes.NewReader(data), file.Bytes)
		require.NoError(f.t, err)
		parts["(footer)"] += file.Bytes
		for _, group := range p.Metadata().RowGroups {
			for i := range group.Columns {
				c := &group.Columns[i].MetaData
				parts[c.PathInSchema[0]] += c.TotalCompressedSize
				parts["(bloom)"] += int64(c.BloomFilterLength)
				parts["(footer)"] -= c.TotalCompressedSize + int64(c.BloomFilterLength)
			}
		}
	}
	perRow := map[string]string{}
	for name, n := range parts {
		perRow[name] = fmt.Sprintf("%.2f", float64(n)/rows)
	}
	f.t.Log("B/row:", perRow)
}

// BenchmarkExport archives one month to a directory. Memory is what the Go runtime holds
// from the system, sampled after each file.
func BenchmarkExport(b *testing.B) {
	for b.Loop() {
		f := newFixture(b)
		f.traffic(march, *benchRows, *benchTenants)
		f.sql("vacuum analyze dedup_ledger_2019_03")
		start := time.Now()
		if source := monthSources(march)[0]; *benchSelect {
			f.sql("select *" + source.from() + source.order())
		}
		query := time.Since(start)

		debug.FreeOSMemory()
		var peak uint64
		var export time.Duration
		memory := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
		f.Progress = func(step string, _, _ int64) {
			metrics.Read(memory)
			peak = max(peak, memory[0].Value.Uint64()-memory[1].Value.Uint64())
			if export == 0 && strings.Contains(step, "reading files back") {
				export = time.Since(start)
			}
		}
		start = time.Now()
		f.run(RunOptions{})
		rows := float64(*benchRows)
		b.ReportMetric(rows/time.Since(start).Seconds(), "dropped-rows/s")
		b.ReportMetric(rows/export.Seconds(), "exported-rows/s")
		if *benchSelect {
			b.ReportMetric(export.Seconds()/query.Seconds(), "export/select")
		}
		b.ReportMetric(float64(peak)/1e6, "peak-MB")
		b.ReportMetric(f.archivedBytes()/rows, "B/row")
		f.logBytes(rows)
	}
}

// BenchmarkLookUp searches all tenants and months for one row of the oldest month.
func BenchmarkLookUp(b *testing.B) {
	f := newFixture(b)
	var m Month
	for i := range *benchMonths {
		m = monthOf(march.start().AddDate(0, -i, 0))
		f.traffic(m, *benchRows / *benchMonths, *benchTenants)
	}
	key := f.value("select min(key) from " + m.table(kindLedger))
	f.run(RunOptions{})
	meter := &metered{Store: f.Store}
	f.Store = meter
	q, _ := f.searcher().Querier(true)
	for name, r := range map[string]*ledger.RegistrationsQuery{"key": {Key: key}, "hash": {PayloadSHA256: new(sha256.Sum256([]byte(m + " 1")))}} {
		b.Run(name, func(b *testing.B) {
			r.Tenants = everyone
			for b.Loop() {
				page, err := q.Registrations(b.Context(), r)
				require.NoError(b, err)
				require.Len(b, page.Items, 1)
			}
			b.ReportMetric(100*float64(meter.bytes.Swap(0))/float64(b.N)/f.archivedBytes(), "%read")
			b.ReportMetric(float64(meter.requests.Swap(0))/float64(b.N), "reads/op")
		})
	}
}
