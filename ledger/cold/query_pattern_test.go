package cold_test

import (
	"flag"
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

func TestPatternPages(t *testing.T) {
	t.Parallel()
	b := setup(t)
	var records []rec
	for i, key := range []string{"x:A/1", "x:A%2F1", "x:A/2", "x:A%2F2", "x:A/3", "x:B/1"} {
		records = append(records, rec{offset: int64(i), key: key, payload: "a"})
	}
	b.session(1, 0).run(append(records, rec{offset: 9, scope: "t2:as2", key: "x:A/1", payload: "a"})...)
	for _, indexed := range []bool{false, true} {
		b.ensure(cold.Upkeep{IndexAll: indexed})
		for _, prefixes := range [][]string{nil, {"x:A/", "x:A%2F"}} {
			q := ledger.RegistrationsQuery{
				Tenants: tenants{"t1"}, Thorough: true, Limit: 1,
				Pattern: &ledger.KeyPattern{Regexp: regexp.MustCompile(`(?i)a(?:/|%2F)[12]`), Contains: "a", Prefixes: prefixes},
			}
			var keys []string
			for more := true; more; more = q.Cursor != "" {
				page := b.registrations(q)
				keys, q.Cursor = append(keys, page.Items[0].Key), page.Next
			}
			require.Equal(t, []string{"x:A%2F1", "x:A%2F2", "x:A/1", "x:A/2"}, keys)
		}
	}
}

func TestUnfinishedScanStillFindsTheWholeKey(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.session(1, 0).run(rec{offset: 0, key: "hdr:7", payload: "a"}, rec{offset: 1, key: "x:a/7", payload: "a"})
	b.fillMarch()
	b.l.SetLatestPages(8)
	b.exec(`alter table dedup_ledger enable row level security;
		create policy slow on dedup_ledger using (case key when 'hdr:7' then true else pg_sleep(600) is not null end)`)
	a := b.registrations(ledger.RegistrationsQuery{
		Since: time.Unix(0, 0), Pattern: &ledger.KeyPattern{Keys: []string{"hdr:7"}, Regexp: regexp.MustCompile(`7`)},
	})
	require.Len(t, a.Items, 1)
	require.Contains(t, a.NotCovered, a.Items[0].FirstSeenAt.Format("2006-01"))
}

// On a busy machine, a new connection alone can take a quick search's two seconds.
func TestOnlyALargeSearchEndsEarly(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.session(1, 0).run(rec{offset: 0, key: "x:a/7", payload: "a"})
	march := b.fillMarch()
	id := b.registrations(ledger.RegistrationsQuery{Key: "x:a/7"}).Items[0].Origin.ID()
	b.l.SetLatestPages(8)
	b.l.EndQuickSearchesAtOnce()

	for since, isLarge := range map[time.Time]bool{march: true, march.AddDate(0, 1, 0): false} {
		byNumber := b.registrations(ledger.RegistrationsQuery{Since: since, Pattern: &ledger.KeyPattern{Regexp: regexp.MustCompile(`a/7`)}})
		require.Equal(t, isLarge, len(byNumber.NotCovered) > 0, since)
		require.Equal(t, isLarge, len(byNumber.Items) == 0, since)

		byID, err := b.l.At(t.Context(), &ledger.AtQuery{Tenants: tenants{"*"}, Since: since, DedupID: &ledger.DedupID{ID: id}})
		require.NoError(t, err)
		require.Equal(t, isLarge, len(byID.NotCovered) > 0, since)
		require.Equal(t, isLarge, len(byID.Rows) == 0, since)
	}
}

// fillMarch stores the keys x:1 to x:3000 in March 2020, one a minute, and returns the month's start.
func (b *bundle) fillMarch() time.Time {
	b.Helper()
	march := time.Date(2020, time.March, 1, 0, 0, 0, 0, time.UTC)
	b.exec(`select dedup_month($1)`, march)
	b.exec(`insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_gate, scope, key, payload_sha256, hash_mode, flow)
		select dedup_digest('t1:as2', 'x:' || i), $1::timestamptz + i * interval '1 minute', now(), now(), 3, 't1:as2', 'x:' || i, sha256(''), 'raw', 'as2'
		from generate_series(1, 3000) i`, march)
	return march
}

func TestScanYieldsToAFilterWithABacklog(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.session(1, 0).run(rec{offset: 0, key: "k", payload: "a"})
	march := b.fillMarch()
	b.l.SetScanBudget(8)
	search := func(thorough bool) (found int, notCovered []string) {
		a := b.registrations(ledger.RegistrationsQuery{
			Thorough: thorough, Since: march, Until: march.AddDate(0, 0, 9),
			Pattern: &ledger.KeyPattern{Keys: []string{"x:5"}, Regexp: regexp.MustCompile(`:999$`), Contains: "999"},
		})
		return len(a.Items), a.NotCovered
	}
	b.exec(`update dedup_position set d_offset = w_offset + $1, updated_at = 'infinity'`, ledger.MaxChunk)
	found, notCovered := search(false)
	require.Equal(t, 1, found, "only the whole key: the other match is not among the latest pages")
	require.Equal(t, []string{"2020-03"}, notCovered)

	found, notCovered = search(true)
	require.Equal(t, 2, found)
	require.Empty(t, notCovered)

	for _, calm := range []string{`d_offset = w_offset + 20`, `d_offset = w_offset + 2000, updated_at = now() - interval '1 minute'`} {
		b.exec(`update dedup_position set ` + calm)
		found, notCovered = search(false)
		require.Equal(t, 2, found, calm)
		require.Empty(t, notCovered, calm)
	}
}

func TestUnfinishedScanFindsTheLatestRowsOfItsRange(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.session(1, 0).run(rec{offset: 0, key: "k", payload: "a"})
	march := b.fillMarch()
	search := func(minutes int, whole ...string) (keys, notCovered []string) {
		a := b.registrations(ledger.RegistrationsQuery{
			Thorough: true, Since: march, Until: march.Add(time.Duration(minutes) * time.Minute),
			Pattern: &ledger.KeyPattern{Keys: whole, Regexp: regexp.MustCompile(`999$`), Contains: "999"},
		})
		for i := range a.Items {
			keys = append(keys, a.Items[i].Key)
		}
		return keys, a.NotCovered
	}
	keys, notCovered := search(9000, "x:5")
	require.Equal(t, []string{"x:1999", "x:2999", "x:5", "x:999"}, keys)
	require.Empty(t, notCovered)

	b.l.TimeOutScans(8)
	for minutes, want := range map[int]string{1000: "x:999", 2000: "x:1999", 9000: "x:2999"} {
		keys, notCovered = search(minutes)
		require.Equal(t, []string{want}, keys)
		require.Equal(t, []string{"2020-03"}, notCovered)
	}
	keys, _ = search(9000, "x:5", "x:2999")
	require.Equal(t, []string{"x:2999", "x:5"}, keys)
}

var ledgerRows = flag.Int("ledger-rows", 100_000, "rows that the search and skew benchmarks start with")

// preload inserts expired rows of t1:as2. key and payload are SQL expressions of the row number i.
func (b *bundle) preload(rows int, key, payload string) {
	b.Helper()
	b.exec(`insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_gate, scope, key, payload_sha256, hash_mode, flow)
		select dedup_digest('t1:as2', `+key+`), now(), now(), now() + interval '1 microsecond', 3, 't1:as2', `+key+`, sha256(`+payload+`::text::bytea), 'raw', 'as2'
		from generate_series(1, $1) i`, rows)
}

const invoiceKey = `'ubl:inv/vat:DE811569869/RE-2026-' || i || '/2026-11-02'`

func BenchmarkSearchByNumber(b *testing.B) {
	bb := setup(b)
	bb.preload(*ledgerRows, invoiceKey, "i")
	pattern := &ledger.KeyPattern{Keys: []string{"hdr:RE-2026-42"}, Regexp: regexp.MustCompile(`(?i)[:/]RE-2026-42(?:$|[:/])`), Contains: "RE-2026-42"}
	for b.Loop() {
		a := bb.registrations(ledger.RegistrationsQuery{Scope: "t1:as2", Pattern: pattern})
		require.True(b, len(a.Items) == 1 || len(a.NotCovered) > 0)
		b.ReportMetric(float64(len(a.NotCovered)), "months-not-covered")
	}
}

// BenchmarkOnePayload compares the rate of keys that share a payload with that of distinct payloads.
func BenchmarkOnePayload(b *testing.B) {
	bb := setup(b)
	bb.preload(*ledgerRows, invoiceKey, "0")
	s, offset := bb.session(1, 0), int64(0)
	var took [2]time.Duration
	for b.Loop() {
		for distinct := range int64(2) {
			records := make([]rec, ledger.MaxChunk)
			for i := range records {
				records[i] = rec{offset: offset, key: fmt.Sprint("k", offset), payload: fmt.Sprint(offset * distinct)}
				offset++
			}
			start := time.Now()
			s.run(records...)
			took[distinct] += time.Since(start)
		}
	}
	b.ReportMetric(took[1].Seconds()/took[0].Seconds(), "of-normal-rate")
}

// BenchmarkReusedKey compares the lookup of a key with many expired rows with that of another key.
func BenchmarkReusedKey(b *testing.B) {
	bb := setup(b)
	bb.preload(*ledgerRows/10, "'reused'", "i")
	s, offset := bb.session(1, 0), int64(0)
	var took [2]time.Duration
	for b.Loop() {
		for i, key := range []string{"other", "reused"} {
			start := time.Now()
			s.run(rec{offset: offset, key: key, payload: "a"})
			took[i] += time.Since(start)
			offset++
		}
	}
	b.ReportMetric(float64(took[1]-took[0])/float64(b.N)/float64(*ledgerRows/10), "ns/expired-row")
}
