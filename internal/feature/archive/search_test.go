package archive

import (
	"context"
	"crypto/sha256"
	"fmt"
	"reflect"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/feature/archive/store"
	"dedupledger/internal/feature/audit/keysearch"
	"dedupledger/ledger"
)

// pages follows a listing to its end, five items at a time.
func pages[T any](t *testing.T, p *ledger.Page, fetch func() ([]T, string)) (all []T) {
	t.Helper()
	for *p = (ledger.Page{Limit: 5}); ; {
		items, next := fetch()
		require.LessOrEqual(t, len(items), p.Limit)
		if all, p.Cursor = append(all, items...), next; next == "" {
			return all
		}
	}
}

func listings(t *testing.T, q ledger.Querier, who access) (all []any) {
	t.Helper()
	number, err := keysearch.Parse("006")
	require.NoError(t, err)
	for _, r := range []*ledger.RegistrationsQuery{
		{Pattern: &number.KeyPattern, Thorough: true},
		{Key: "hdr:6"},
		{Key: "hdr:7"},
		{Prefix: "hdr:1"},
		{Prefix: "hdr:", Scope: "acme:as2", Since: march.start().Add(7 * time.Second), Until: april.start().Add(7 * time.Second)},
		{PayloadSHA256: new(sha256.Sum256([]byte("2019-03 5")))},
	} {
		r.Tenants = who
		all = append(all, pages(t, &r.Page, func() ([]ledger.Found, string) {
			page, err := q.Registrations(t.Context(), r)
			require.NoError(t, err)
			return page.Items, page.Next
		}))
	}
	for _, s := range []*ledger.RecordEventsQuery{
		{},
		{Verdict: ledger.Invalid},
		{Scope: "acme:as2"},
		{Key: "hdr:alias", Scope: "acme:other", Flow: "as2"},
		{Prefix: "hdr:al"},
		{PayloadSHA256: new(sha256.Sum256([]byte("2019-03 6")))},
		{PayloadSHA256: new(sha256.Sum256(nil))},
	} {
		s.Tenants = who
		all = append(all, pages(t, &s.Page, func() ([]ledger.RecordEvent, string) {
			page, err := q.RecordEvents(t.Context(), s)
			require.NoError(t, err)
			return page.Items, page.Next
		}))
	}
	at, err := q.At(t.Context(), &ledger.AtQuery{
		Tenants: who, Address: ledger.RecordAddress{Topic: "raw", Partition: 2, Offset: 18}, Keys: []ledger.Key{{Scope: "acme:as2", Key: "hdr:18"}},
	})
	require.NoError(t, err)
	require.Len(t, at.Rows, 1)
	return append(all, at.Rows)
}

func TestArchiveAnswersLikePostgreSQL(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 20).fill(april, 12).fill("2019-05", 12)
	f.sql(addPosition)
	q, skipped := f.searcher().Querier(true)
	history := func() []ledger.Event {
		h := &ledger.HistoryQuery{Tenants: everyone, Scope: "acme:as2", Key: "hdr:6"}
		return pages(t, &h.Page, func() ([]ledger.Event, string) {
			page, err := q.History(t.Context(), h)
			require.NoError(t, err)
			return page.Events, page.Next
		})
	}
	before, events := map[access][]any{}, history()
	require.Len(t, events, 9)
	require.Equal(t, events[0].At.Add(-3*time.Hour), events[0].Row.RecordTime)
	for _, who := range []access{everyone, "acme", "acme*"} {
		before[who] = listings(t, q, who)
	}
	f.run(RunOptions{Month: march})
	f.run(RunOptions{Month: april, KeepOnline: true})
	f.run(RunOptions{Month: "2019-05"})
	for who, want := range before {
		for i, got := range listings(t, q, who) {
			require.NotEmpty(t, before[everyone][i])
			require.ElementsMatch(t, want[i], got, "query %d of %s", i, who)
		}
	}
	require.Equal(t, events, history())
	require.Empty(t, skipped())
}

func TestAFlowIncludesWhatItKeepsInOtherScopes(t *testing.T) {
	t.Parallel()
	for scope, want := range map[string]int{"acme:_documents": 1, "acme:_to.billing.as2": 1, "acme:other": 0, "birch:_to.billing.as2": 0} {
		f := newFixture(t).fill(march, 12)
		f.sql(fmt.Sprintf("update dedup_ledger set scope = '%s', flow = 'as2' where key = 'hdr:6'", scope))
		f.sql(fmt.Sprintf("insert into dedup_scope (scope) values ('%s') on conflict do nothing", scope))
		f.run(RunOptions{})
		q, _ := f.searcher().Querier(true)
		rows, err := q.Registrations(t.Context(), &ledger.RegistrationsQuery{Tenants: everyone, Scope: "acme:as2", Key: "hdr:6"})
		require.NoError(t, err)
		require.Len(t, rows.Items, want, scope)
	}
}

func TestQueriesHaveNoCriterionThatTheArchiveIgnores(t *testing.T) {
	t.Parallel()
	for query, fields := range map[reflect.Type]int{
		reflect.TypeFor[ledger.RegistrationsQuery](): 10, reflect.TypeFor[ledger.RecordEventsQuery](): 13, reflect.TypeFor[ledger.HistoryQuery](): 6,
	} {
		require.Equal(t, fields, query.NumField(), "apply the new field of %s to archived rows too", query)
	}
}

func TestAnArchivedAliasListsTheCopiesOfItsOriginal(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12)
	f.run(RunOptions{})
	q, _ := f.searcher().Querier(true)
	rows, err := q.Registrations(t.Context(), &ledger.RegistrationsQuery{Tenants: everyone, Scope: "acme:as2", Key: "hdr:6"})
	require.NoError(t, err)
	require.Len(t, rows.Items, 1)
	for original, want := range map[string]int{"": 0, "hdr:6": 1, "hdr:9": 0} {
		rows.Items[0].AliasOf = original // hdr:9 was first seen at another time
		copies, err := q.RecordEvents(t.Context(), &ledger.RecordEventsQuery{Tenants: everyone, Scope: "acme:as2", Key: "hdr:other", Found: rows})
		require.NoError(t, err)
		require.Len(t, copies.Items, want, original)
	}
}

func TestSearchNamesWhatItLeavesOut(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12).fill(april, 12)
	f.run(RunOptions{})
	s := f.searcher()
	for who, want := range map[access]string{"acme": "2019-03 excluded 2019-04 excluded", "other": "", "other*": ""} {
		rows, skipped := lookUp(t, s, false, who, "hdr:6")
		require.Equal(t, []any{0, want}, []any{rows, skipped})
	}
	for _, pattern := range []string{acmeMarch, "index/2019-03/*"} {
		f.flip(pattern)
		requireLookUp(t, s, "hdr:6", 1, "2019-03 unavailable")
		f.flip(pattern)
	}

	q, _ := s.Querier(true)
	r := &ledger.RegistrationsQuery{Tenants: everyone, Scope: "acme:as2", Prefix: "hdr:", Limit: 1}
	page, err := q.Registrations(t.Context(), r)
	require.NoError(t, err)
	r.Tenants, r.Cursor = access("acme-eu"), page.Next
	page, err = q.Registrations(t.Context(), r)
	require.NoError(t, err)
	require.Empty(t, page.Items, "a cursor grants no access")
	r.Prefix = "x12:"
	_, err = q.Registrations(t.Context(), r)
	require.ErrorIs(t, err, ledger.ErrQuery)

	s.store = nil
	requireLookUp(t, s, "hdr:6", 0, "2019-03 unavailable 2019-04 unavailable")
}

// metered counts what is read.
type metered struct {
	store.Store
	bytes, requests atomic.Int64
}

func (m *metered) Get(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	data, err := m.Store.Get(ctx, name, offset, length)
	m.bytes.Add(int64(len(data)))
	m.requests.Add(1)
	return data, err
}

func TestLookUpReadsOneRowGroup(t *testing.T) {
	t.Parallel()
	const rows = 3 * groupRows // more than one file
	f := newFixture(t)
	f.traffic(march, rows, 1)
	f.run(RunOptions{})
	require.Equal(t, "2", f.value("select count(*) from dedup_archive_file where kind = 'ledger'"))
	meter := &metered{Store: f.Store}
	f.Store = meter
	q, _ := f.searcher().Querier(true)
	for n := 1; n < rows; n += 9973 {
		meter.bytes.Store(0)
		page, err := q.Registrations(t.Context(), &ledger.RegistrationsQuery{Tenants: everyone, PayloadSHA256: new(sha256.Sum256(fmt.Appendf(nil, "2019-03 %d", n)))})
		require.NoError(t, err)
		require.Len(t, page.Items, 1)
		require.Less(t, meter.bytes.Load(), int64(70*groupRows))
		for _, r := range []*ledger.RegistrationsQuery{{Key: page.Items[0].Key}, {Prefix: page.Items[0].Key}} {
			r.Tenants = everyone
			again, err := q.Registrations(t.Context(), r)
			require.NoError(t, err)
			require.Equal(t, page.Items, again.Items)
		}
	}
}

func TestDefaultRangeNamesArchivedMonths(t *testing.T) {
	t.Parallel()
	f := newFixture(t).fill(march, 12).fill(april, 12)
	f.run(RunOptions{})
	for span, want := range map[ledger.Span]int{{}: 2, {Since: april.start()}: 1, {Until: april.start()}: 1} {
		q, skipped := f.searcher().Querier(false)
		_, err := q.Registrations(t.Context(), &ledger.RegistrationsQuery{Tenants: everyone, Key: "hdr:6", Span: span})
		require.NoError(t, err)
		require.Len(t, skipped(), want)
		q, skipped = f.searcher().Querier(false)
		_, err = q.RecordEvents(t.Context(), &ledger.RecordEventsQuery{Tenants: everyone, Span: span})
		require.NoError(t, err)
		require.Len(t, skipped(), want)
	}
}

func TestAShortenedHistorySaysSoBesideArchivedRows(t *testing.T) {
	t.Parallel()
	page := new(cursor).merge(&ledger.History{Events: make([]ledger.Event, 2), Nearby: true}, make([]ledger.Event, 1), 5)
	require.Len(t, page.Events, 3)
	require.True(t, page.Nearby)
}
