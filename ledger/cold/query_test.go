package cold_test

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// tenants are those of a caller; "*" alone is all.
type tenants []string

func (t tenants) MayTenant(tenant string) bool { return t.AllTenants() || slices.Contains(t, tenant) }
func (t tenants) AllTenants() bool             { return len(t) == 1 && t[0] == "*" }
func (t tenants) OnlyTenant() (string, bool) {
	if len(t) == 1 && !t.AllTenants() {
		return t[0], true
	}
	return "", false
}

func (b *bundle) registrations(q ledger.RegistrationsQuery) *ledger.Registrations {
	b.Helper()
	if q.Tenants == nil {
		q.Tenants = tenants{"*"}
	}
	a, err := b.l.Registrations(b.Context(), &q)
	require.NoError(b, err)
	return a
}

func places(a *ledger.Registrations) (all []string) {
	for _, r := range a.Items {
		all = append(all, fmt.Sprintf("%s %s %s/%d/%d %s", r.Scope, r.Key, r.Topic, r.Origin.Partition, r.Origin.Offset, r.Forwarded))
	}
	return all
}

func sha(text string) *[32]byte {
	sum := sha256.Sum256([]byte(text))
	return &sum
}

// Each way to look finds the row, with where it came from and whether it was
// forwarded, and nothing of other keys, scopes and times.
func TestRegistrations(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	s.run(rec{offset: 0, key: "edifact:a/1", payload: "a"}, rec{offset: 1, key: "edifact:a/2", payload: "a"},
		rec{offset: 2, scope: "t1:as4", key: "edifact:a/1", payload: "b"}, rec{offset: 3, key: "edifact:a%00/1", payload: "c"})
	s.w = ledger.Position{Offset: 2}
	s.run(rec{offset: 4, key: "edifact:a/1", payload: "a"}, rec{offset: 5, key: "edifact:a/1", payload: "x"})

	one := b.registrations(ledger.RegistrationsQuery{Scope: "t1:as2", Key: "edifact:a/1"})
	require.Equal(t, []string{"t1:as2 edifact:a/1 raw-1/0/0 committed"}, places(one))
	row := one.Items[0]
	require.Equal(t, []int64{2, 1}, []int64{row.RetryCount, row.DriftCount})
	require.Equal(t, []string{"gateway", "as2", ledger.HashRaw, "", ""}, []string{row.SourceService, row.Flow, row.HashMode, row.AliasOf, row.ClosedBy})
	require.Equal(t, *sha("a"), row.PayloadSHA256)
	require.True(t, row.LastSeenAt.After(row.FirstSeenAt))
	require.True(t, row.Live(row.LastSeenAt))
	require.False(t, row.Live(row.ExpiresAt))
	require.Equal(t, ledger.DefaultSince, one.Searched.Until.Sub(one.Searched.Since))
	require.Empty(t, one.Next)

	require.Equal(t, []string{"t1:as2 edifact:a/1 raw-1/0/0 committed", "t1:as4 edifact:a/1 raw-1/0/2 pending"},
		places(b.registrations(ledger.RegistrationsQuery{Key: "edifact:a/1"})), "ties in time are in the order of scopes")
	require.Equal(t, []string{"t1:as2 edifact:a/1 raw-1/0/0 committed", "t1:as2 edifact:a/2 raw-1/0/1 committed"},
		places(b.registrations(ledger.RegistrationsQuery{PayloadSHA256: sha("a")})))
	require.Empty(t, places(b.registrations(ledger.RegistrationsQuery{PayloadSHA256: sha("a"), Scope: "t1:as4"})))
	require.Equal(t, []string{"t1:as2 edifact:a%00/1 raw-1/0/3 pending"},
		places(b.registrations(ledger.RegistrationsQuery{Scope: "t1:as2", Key: "edifact:a%00/1"})), "a zero byte as keys spell it")
	require.Equal(t, []string{
		"t1:as2 edifact:a%00/1 raw-1/0/3 pending", "t1:as2 edifact:a/1 raw-1/0/0 committed",
		"t1:as2 edifact:a/2 raw-1/0/1 committed", "t1:as4 edifact:a/1 raw-1/0/2 pending",
	}, places(b.registrations(ledger.RegistrationsQuery{Prefix: "edifact:a"})))
	require.Equal(t, []string{"t1:as2 edifact:a/2 raw-1/0/1 committed"}, places(b.registrations(ledger.RegistrationsQuery{Scope: "t1:as2", Prefix: "edifact:a/2"})))
	require.Empty(t, places(b.registrations(ledger.RegistrationsQuery{Prefix: "edifact:a_"})), "no wildcard")

	before := ledger.Span{Until: row.FirstSeenAt}
	require.Empty(t, places(b.registrations(ledger.RegistrationsQuery{Key: "edifact:a/1", Span: before})))
	require.Empty(t, places(b.registrations(ledger.RegistrationsQuery{Prefix: "edifact", Span: before})))
}

// What lies in a gap, or was refused by an output, was never forwarded, however far
// the partition is committed; a partition that has no position tells nothing.
func TestForwarded(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s, other := b.session(1, 0), b.session(1, 1)
	s.run(rec{offset: 0, key: "k0", payload: "a"}, rec{offset: 1, key: "k1", payload: "a"}, rec{offset: 2, key: "k2", payload: "a"})
	other.run(rec{offset: 0, key: "k3", payload: "a"})
	b.exec(`insert into dedup_gap (found_at, topic_id, partition, from_epoch, from_offset, to_epoch, to_offset, kind)
		select now(), topic_id, partition, 0, 1, 0, 2, 'skip' from dedup_position where partition = 0`)
	b.exec(`update dedup_ledger set closed_at = clock_timestamp(), closed_by = 'output.rejected' where key = 'k2'`)
	b.exec(`update dedup_position set w_offset = 3 where partition = 0`)
	b.exec(`delete from dedup_position where partition = 1`)
	require.Equal(t, []string{
		"t1:as2 k3 raw-1/1/0 unknown", "t1:as2 k0 raw-1/0/0 committed", "t1:as2 k1 raw-1/0/1 never", "t1:as2 k2 raw-1/0/2 never",
	}, places(b.registrations(ledger.RegistrationsQuery{PayloadSHA256: sha("a")})))
}

// Pages neither skip nor repeat a row that was there when the first was asked for,
// with ties in time and while rows are added; and a cursor is of one question.
func TestPages(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	var records []rec
	for i := range 25 {
		records = append(records, rec{offset: int64(i), key: fmt.Sprintf("k%02d", i), payload: "a"})
	}
	s.run(records[:10]...) // of one moment
	s.run(records[10:]...)
	next := int64(25)
	for name, q := range map[string]ledger.RegistrationsQuery{"payload": {PayloadSHA256: sha("a")}, "prefix": {Prefix: "k"}} {
		var keys []string
		q.Limit = 4
		for {
			a := b.registrations(q)
			require.LessOrEqual(t, len(a.Items), 4)
			for _, r := range a.Items {
				if r.Origin.Offset < 25 {
					keys = append(keys, r.Key)
				}
			}
			if q.Cursor = a.Next; a.Next == "" {
				break
			}
			s.run(rec{offset: next, key: fmt.Sprintf("k%02d-%d", next%25, next), payload: "a"})
			next++
		}
		slices.Sort(keys)
		require.Len(t, slices.Compact(slices.Clone(keys)), 25, name)
		require.Len(t, keys, 25, name)
	}
	a := b.registrations(ledger.RegistrationsQuery{Prefix: "k", Limit: 1})
	for _, q := range []ledger.RegistrationsQuery{
		{Prefix: "k0", Cursor: a.Next},
		{Key: "k", Cursor: a.Next},
		{Prefix: "k", Cursor: "x"},
		{},
		{Key: "k", Prefix: "k"},
		{Key: "k", PayloadSHA256: sha("a")},
		{Prefix: "ä"},
		{Key: "a\x00"},
	} {
		q.Tenants = tenants{"*"}
		_, err := b.l.Registrations(t.Context(), &q)
		require.ErrorIs(t, err, ledger.ErrQuery, "%+v", q)
	}
}

// The dates decide which months are opened, and an index serves each look-up there.
func TestPlansOpenOnlyTheMonthsOfTheDates(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for i := range 36 {
		b.exec(`select dedup_month(date_trunc('month', now(), 'UTC') + interval '14 days' - make_interval(months => $1))`, i)
	}
	b.ensure(cold.Upkeep{IndexAll: true})
	s := b.session(1, 0)
	s.run(rec{offset: 0, key: "k", payload: "a"})
	now := time.Now().UTC()
	month := time.Date(now.Year(), now.Month(), 1, 0, 0, 0, 0, time.UTC)
	for _, n := range []int{1, 15} {
		span := ledger.Span{Since: month.AddDate(0, 1-n, 0), Until: month.AddDate(0, 0, 27)}
		want := b.one(`select string_agg(c, ' ' order by c) from (select inhrelid::regclass::text c from pg_inherits where inhparent = 'dedup_ledger'::regclass) x
			where c between 'dedup_ledger_' || to_char($1::timestamptz at time zone 'UTC', 'YYYY_MM') and 'dedup_ledger_' || to_char($2::timestamptz at time zone 'UTC', 'YYYY_MM')`,
			span.Since, span.Until)
		for name, q := range map[string]ledger.RegistrationsQuery{
			"key": {Scope: "t1:as2", Key: "k"}, "key in all flows": {Key: "k"}, "payload": {PayloadSHA256: sha("a")},
			"payload of tenants": {PayloadSHA256: sha("a"), Tenants: tenants{"t1"}}, "prefix": {Scope: "t1:as2", Prefix: "k"}, "prefix in all flows": {Prefix: "k"},
		} {
			q.Span = span
			if q.Tenants == nil {
				q.Tenants = tenants{"*"}
			}
			plan, err := b.l.ExplainRegistrations(t.Context(), &q)
			require.NoError(t, err)
			require.Equal(t, want, months(plan), "%s, %d months:\n%s", name, n, plan)
			require.NotContains(t, plan, "Seq Scan on dedup_ledger", name)
			probe := map[string]string{
				"key":     `(h_idx on .*\n +Index Cond: \(h = |prefix on .*\n +Index Cond: .*scope\S* = .*key\S* = )`,
				"payload": `payload(_bloom| on .*)\n +Index Cond: \(substr\(payload_sha256, 1, 7\) = `,
				"prefix":  `prefix on .*\n +Index Cond: .*scope\S* = .*key\S* >= .*key\S* < `,
			}[strings.Fields(name)[0]]
			for table := range strings.FieldsSeq(want) {
				require.Regexp(t, "Index Scan (using|on) "+table+"_"+probe, plan, name)
			}
		}
	}
}

// Likewise what came and was not NEW, and the history of a key.
func TestPlansOfSightingsOpenOnlyTheMonthsOfTheDates(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for i := range 36 {
		b.exec(`select dedup_month(date_trunc('month', now(), 'UTC') + interval '14 days' - make_interval(months => $1))`, i)
	}
	s := b.session(1, 0)
	s.run(rec{offset: 0, key: "k", payload: "a"}, rec{offset: 1, key: "k", payload: "a"})
	now := time.Now().UTC()
	month := time.Date(now.Year(), now.Month(), 1, 0, 0, 0, 0, time.UTC)
	for _, n := range []int{1, 15, 36} {
		span := ledger.Span{Since: month.AddDate(0, 1-n, 0), Until: month.AddDate(0, 0, 27)}
		for name, explain := range map[string]func(tenants) (string, error){
			"sightings": func(of tenants) (string, error) {
				return b.l.ExplainRecordEvents(t.Context(), &ledger.RecordEventsQuery{Tenants: of, Span: span})
			},
			"sightings of a verdict": func(of tenants) (string, error) {
				return b.l.ExplainRecordEvents(t.Context(), &ledger.RecordEventsQuery{Tenants: of, Span: span, Verdict: ledger.Drift, Reason: "alias"})
			},
			"sightings of a scope": func(of tenants) (string, error) {
				return b.l.ExplainRecordEvents(t.Context(), &ledger.RecordEventsQuery{Tenants: of, Span: span, Scope: "t1:as2"})
			},
			"open sightings": func(of tenants) (string, error) {
				return b.l.ExplainRecordEvents(t.Context(), &ledger.RecordEventsQuery{Tenants: of, Span: span, State: "open"})
			},
			"dismissed sightings": func(of tenants) (string, error) {
				return b.l.ExplainRecordEvents(t.Context(), &ledger.RecordEventsQuery{Tenants: of, Span: span, State: "dismissed"})
			},
			"loops": func(of tenants) (string, error) {
				return b.l.ExplainLoops(t.Context(), &ledger.LoopsQuery{Tenants: of, Span: span, MinDuplicates: 20})
			},
			"loops of a scope": func(of tenants) (string, error) {
				return b.l.ExplainLoops(t.Context(), &ledger.LoopsQuery{Tenants: of, Span: span, Scope: "t1:as2", MinDuplicates: 20})
			},
			"history": func(of tenants) (string, error) {
				return b.l.ExplainHistory(t.Context(), &ledger.HistoryQuery{Tenants: of, Span: span, Scope: "t1:as2", Key: "k"})
			},
		} {
			for _, of := range []tenants{{"*"}, {"t1"}} {
				plan, err := explain(of)
				require.NoError(t, err)
				told := fmt.Sprintf("%s of %s, %d months:\n%s", name, of, n, plan)
				require.Len(t, strings.Fields(monthsOf("dedup_sighting", plan)), n, told)
				require.NotRegexp(t, `dedup_sighting_`+month.AddDate(0, -n, 0).Format("2006_01"), told)
				require.NotContains(t, plan, "Seq Scan", told)
				for scan := range strings.SplitSeq(plan, "Index Scan") {
					if strings.Contains(scan, " on dedup_sighting") {
						require.Contains(t, scan, "Index Cond", told)
					}
				}
			}
		}
	}
}

// A month without an index for prefixes is scanned as long as there is time; then it
// is named, and none of its rows told, while others are.
func TestNotCovered(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	s.run(rec{offset: 0, key: "k0", payload: "a", window: 400 * 24 * time.Hour}, rec{offset: 1, key: "k1", payload: "a"})
	b.exec(`select dedup_month(date_trunc('month', now(), 'UTC') - interval '10 days')`)
	b.exec(`update dedup_ledger set first_seen_at = date_trunc('month', now(), 'UTC') - interval '10 days' where key = 'k0'`)
	now := time.Now().UTC()
	last := time.Date(now.Year(), now.Month(), 0, 0, 0, 0, 0, time.UTC)
	b.exec(fmt.Sprintf(`create index on dedup_ledger_%s (scope, key)`, last.Format("2006_01")))
	q := ledger.RegistrationsQuery{Prefix: "k", Since: now.AddDate(0, -3, 0)}
	require.Len(t, b.registrations(q).Items, 2)

	lock, err := b.admin.Begin(t.Context())
	require.NoError(t, err)
	_, err = lock.Exec(t.Context(), fmt.Sprintf("lock table dedup_ledger_%s in access exclusive mode", now.Format("2006_01")))
	require.NoError(t, err)
	patient := b.l
	b.l = b.open(cold.Config{SearchTimeout: 10 * time.Second, LockTimeout: 20 * time.Second}) // which only the locked month takes
	a := b.registrations(q)
	b.l = patient
	require.Equal(t, []string{now.Format("2006-01")}, a.NotCovered)
	require.Len(t, a.Items, 1)
	require.Equal(t, "k0", a.Items[0].Key)
	hasty := b.open(cold.Config{SearchTimeout: 300 * time.Millisecond})
	_, err = hasty.Registrations(t.Context(), &ledger.RegistrationsQuery{Tenants: tenants{"*"}, Key: "k1"})
	require.ErrorIs(t, err, ledger.ErrTimeout)
	require.NoError(t, lock.Rollback(t.Context()))
	require.Len(t, b.registrations(q).Items, 2)
}

// Searches go where they are told to go, as a role that may only read; another
// ledger is not asked.
func TestSearchURL(t *testing.T) {
	t.Parallel()
	b, other := setup(t), setup(t)
	b.session(1, 0).run(rec{offset: 0, key: "k", payload: "a"})
	b.l = b.open(cold.Config{SearchURL: b.url("dedup_read")})
	require.Len(t, b.registrations(ledger.RegistrationsQuery{Key: "k"}).Items, 1)
	require.Len(t, b.registrations(ledger.RegistrationsQuery{Prefix: "k"}).Items, 1)
	l := b.open(cold.Config{SearchURL: other.url("dedup_read")})
	_, err := l.Registrations(t.Context(), &ledger.RegistrationsQuery{Tenants: tenants{"*"}, Key: "k"})
	require.ErrorIs(t, err, ledger.ErrUnavailable)
	require.ErrorContains(t, err, "postgres.search_url points to ledger")
	_, err = cold.Open(t.Context(), cold.Config{URL: b.url("dedup_app"), SearchURL: "postgres://x:secret@h:port/"})
	require.ErrorContains(t, err, "postgres.search_url")
	require.NotContains(t, err.Error(), "secret")
}

// months are those that a plan opens.
func months(plan string) string { return monthsOf("dedup_ledger", plan) }

func monthsOf(table, plan string) string {
	var all []string
	for _, name := range regexp.MustCompile(table+`_\d{4}_\d{2}`).FindAllString(plan, -1) {
		if !slices.Contains(all, name) {
			all = append(all, name)
		}
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}
