package cold_test

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/review"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// fetchedFrom counts the rows that do reads from the tables of a pattern.
func (b *bundle) fetchedFrom(tables string, do func()) int {
	b.Helper()
	read := func() int {
		n, err := strconv.Atoi(b.one("select sum(seq_tup_read + idx_tup_fetch) from pg_stat_user_tables where relname like '" + tables + "'"))
		require.NoError(b, err)
		return n
	}
	var before int
	b.rowsRead(func() {
		before = read()
		do()
	})
	return read() - before
}

func TestAllPagesOfAReportReadEachCountAFewTimes(t *testing.T) {
	t.Parallel()
	const scopes, hours = 200, 48
	b := setup(t)
	// t1-1 sorts before t1 as a scope, and after it as a tenant.
	b.exec(`insert into dedup_hour (scope, hour, status, count, bytes)
		select 't' || i / 2 || case when i % 2 = 1 then '-1' else '' end || ':as2', timestamptz '2026-01-01Z' + h * interval '1 hour', 'NEW', 5, 5
		from generate_series(0, $1::integer - 1) i, generate_series(0, $2::integer - 1) h`, scopes, hours)
	b.exec(`vacuum analyze dedup_hour`)
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

	for by, c := range map[ledger.By]struct{ limit, lines int }{ledger.ByHour: {450, scopes * hours}, ledger.ByMonth: {10, scopes}} {
		q := ledger.HoursQuery{Tenants: tenants{"*"}, By: by, Since: start, Until: start.AddDate(0, 1, 0), Limit: c.limit}
		var lines []string
		read := b.fetchedFrom("dedup_hour", func() {
			for more := true; more; more = q.Cursor != "" {
				page, err := b.l.Hours(t.Context(), &q)
				require.NoError(t, err)
				for i := range page.Items {
					lines = append(lines, page.Items[i].At.Format(time.RFC3339)+page.Items[i].Scope)
				}
				q.Cursor = page.Next
			}
		})
		t.Logf("by %s: %d rows read of %d", by, read, scopes*hours)
		require.Len(t, lines, c.lines)
		require.IsIncreasing(t, lines)
		require.Less(t, read, 4*scopes*hours, by)
	}
}

func TestAPageOfAReportListsOnlyItsOwnTenants(t *testing.T) {
	t.Parallel()
	const all = 600
	b := setup(t)
	b.exec(`insert into dedup_hour (scope, hour, status, count, bytes)
		select 't' || i || ':as2', '2026-01-01Z', 'NEW', 5, 5 from generate_series(1, $1::integer) i`, all)
	b.exec(`analyze dedup_hour`)
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

	q := ledger.HoursQuery{Tenants: tenants{"*"}, By: ledger.ByDay, Since: start, Until: start.AddDate(0, 0, 1), Limit: 20}
	lines := 0
	read := b.fetchedFrom("dedup_hour", func() {
		for more := true; more; more = q.Cursor != "" {
			page, err := b.l.Hours(t.Context(), &q)
			require.NoError(t, err)
			lines += len(page.Items)
			q.Cursor = page.Next
		}
	})
	t.Logf("%d rows read for %d tenants", read, all)
	require.Equal(t, all, lines)
	require.Less(t, read, 8*all)
}

func TestPartnersAreRankedOnceForAllPages(t *testing.T) {
	t.Parallel()
	const partners = 200
	b := setup(t)
	b.fillTenants(partners, 0)
	q := review.PartnersQuery{Tenants: tenants{"*"}, Since: time.Now().AddDate(0, 0, -30), By: ledger.ByDay, Threshold: 20}
	export := func(limit int) (all []*review.PartnerStats, read int) {
		q.Limit = limit
		read = b.fetchedFrom("dedup_s%", func() {
			for more := true; more; more = q.Cursor != "" {
				page, err := cold.ReviewStore{Ledger: b.l}.Partners(t.Context(), &q)
				require.NoError(t, err)
				all = append(all, page.Items...)
				q.Cursor = page.Next
			}
		})
		return all, read
	}

	whole, once := export(partners)
	paged, read := export(partners / 20)
	t.Logf("rows read: %d for one page, %d for 20", once, read)
	require.Len(t, whole, partners)
	require.Equal(t, whole, paged)
	require.Less(t, read, 2*once)
}
