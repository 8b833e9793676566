package cold_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func TestDailySumsAgreeWithHourlyCounts(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.exec(`insert into dedup_hour (scope, hour, status, count, bytes)
		select s, date_trunc('hour', now(), 'UTC') - n * interval '1 hour', v, n + length(s), 7 * n
		from unnest('{acme:as2,acme:sftp,beta:as2}'::text[]) s, unnest('{NEW,DRIFT}'::text[]) v, generate_series(0, 900) n
		where n not between 200 and 260`)
	now := time.Now()
	long, short := ledger.Span{Since: now.AddDate(0, 0, -35), Until: now}, ledger.Span{Since: now.AddDate(0, 0, -5), Until: now.AddDate(0, 0, -3)}
	totals := func() (all [][]ledger.Hour) {
		for _, q := range []ledger.HoursQuery{
			{Tenants: tenants{"*"}, By: ledger.ByDay, Span: short},
			{Tenants: tenants{"*"}, By: ledger.ByHour, Span: short},
			{Tenants: tenants{"acme"}, By: ledger.ByDay, Span: long},
			{Tenants: tenants{"*"}, Flow: "as2", By: ledger.ByMonth, Span: long},
		} {
			a, err := b.l.Totals(t.Context(), &q)
			require.NoError(t, err)
			require.NotEmpty(t, a.Items)
			all = append(all, a.Items)
		}
		return all
	}
	want := totals()
	require.NoError(t, b.l.SumDays(t.Context()))
	require.Equal(t, want, totals())

	b.exec(`update dedup_hour set count = 2 * count`)
	require.NoError(t, b.l.SumDays(t.Context()))
	require.Equal(t, want[0], totals()[0], "the sums are used, and not computed again")
	b.exec(`select dedup_account('acme:as2', $1, 'NEW', 0, 0)`, want[0][0].At)
	require.Equal(t, 2*want[0][0].New.Count, totals()[0][0].New.Count, "the sums of a changed day are ignored")
	require.NoError(t, b.l.SumDays(t.Context()))
	require.Equal(t, 2*want[0][0].New.Count, totals()[0][0].New.Count)

	b.exec(`update dedup_hour set count = count / 2; update dedup_day set summed_at = now()`)
	require.Equal(t, want, totals(), "an older release's sums are ignored")
	b.exec(`delete from dedup_hour`)
	require.NoError(t, b.l.SumDays(t.Context()))
	require.Equal(t, "0", b.one(`select count(*) from dedup_day`))
}
