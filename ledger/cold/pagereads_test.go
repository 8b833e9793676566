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

// blocksRead counts the pages of the ledger's tables and indexes that do reads, and the few for opening the ledger.
func (b *bundle) blocksRead(do func()) int {
	b.Helper()
	read := func() int {
		n, err := strconv.Atoi(b.one(`select sum(pg_stat_get_blocks_fetched(oid)) from pg_class where relname like 'dedup\_%'`))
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

// fillTenants gives each tenant one scope, with counts, rows and events on three days. The last hours are idle.
// In each earlier month, the first tenant has left 50 items open.
func (b *bundle) fillTenants(n, months int) {
	for i := range months {
		b.exec(`select dedup_month(now() - make_interval(months => $1))`, i+2)
	}
	b.exec(`insert into dedup_sighting (seen_at, origin_gate, scope, status, state, payload_sha256, flow)
		select now() - make_interval(months => m + 1), 1, 't1:as2', 'INVALID', 'open', sha256(''), 'as2' from generate_series(1, $1::integer) m, generate_series(1, 50)`, months)
	b.exec(`select dedup_month(now() - interval '5 days')`)
	b.exec(`do $$ declare t regclass; begin
		for t in select oid from pg_class where relkind = 'r' and relname like 'dedup\_%' loop
			execute format('alter table %s set (autovacuum_enabled = off)', t);
		end loop; end $$`)
	b.exec(`insert into dedup_scope (scope, gate, max_window) select 't' || i || ':as2', 1, 86400 from generate_series(1, $1::integer) i`, n)
	b.exec(`insert into dedup_hour (scope, hour, status, count, bytes)
		select scope, date_trunc('hour', now(), 'UTC') - h * interval '1 hour', 'NEW', 5, 5 from generate_series(3, 72, 6) h, dedup_scope order by 2, 1`)
	b.exec(`insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_gate, scope, key, payload_sha256, hash_mode, flow)
		select dedup_digest(scope, 'hdr:' || scope), now() - interval '4 days', now(), now() + interval '1 day', 3, scope, 'hdr:' || scope, sha256(''), 'raw', 'as2'
		from dedup_scope`)
	b.exec(`insert into dedup_sighting (seen_at, row_first_seen_at, origin_gate, scope, key, status, state, payload_sha256, flow, retry_number)
		select now() - d * interval '24 hours', first_seen_at, 1, scope, key, case d when 1 then 'INVALID' else 'SEEN' end, case d when 1 then 'open' end, sha256(''), flow, d
		from generate_series(1, 3) d, dedup_ledger order by 1`)
	require.NoError(b, b.l.SumDays(b.Context()))
	require.NoError(b, b.l.SumEvents(b.Context()))
	b.exec(`vacuum analyze`)
}

// pageReads measures one tenant's pages and the idle jobs, and apart from them the pages of all tenants.
func pageReads(t *testing.T, scopes, months int) (own, all map[string]int) {
	t.Helper()
	b, ctx, now := setup(t), t.Context(), time.Now()
	b.fillTenants(scopes, months)
	must := func(_ any, err error) { require.NoError(t, err) }
	pages := func(of tenants) map[string]int {
		day, month := ledger.Span{Since: now.Add(-24 * time.Hour)}, ledger.Span{Since: now.AddDate(0, 0, -30)}
		store := func() cold.ReviewStore { return cold.ReviewStore{Ledger: b.l} }
		reads := map[string]int{}
		for name, do := range map[string]func(){
			"overview of a day":   func() { must(b.l.Totals(ctx, &ledger.HoursQuery{Tenants: of, Span: day})) },
			"overview of a month": func() { must(b.l.Totals(ctx, &ledger.HoursQuery{Tenants: of, Span: month, By: ledger.ByDay})) },
			"report":              func() { must(b.l.Hours(ctx, &ledger.HoursQuery{Tenants: of, Span: month, By: ledger.ByMonth})) },
			"review":              func() { must(store().Counts(ctx, &review.Filter{Tenants: of}, true)); must(store().Names(ctx, of)) },
			"review list":         func() { must(store().Items(ctx, &review.ItemsQuery{Tenants: of})) },
			"partners": func() {
				must(store().Partners(ctx, &review.PartnersQuery{Tenants: of, Span: month, By: ledger.ByDay, Threshold: 20}))
			},
			"search": func() {
				found, err := b.l.Registrations(ctx, &ledger.RegistrationsQuery{Tenants: of, Key: "hdr:t7:as2"})
				require.NoError(t, err)
				copies, err := b.l.RecordEvents(ctx, &ledger.RecordEventsQuery{Tenants: of, Key: "hdr:t7:as2", Found: found})
				require.NoError(t, err)
				require.Equal(t, []int{1, 3}, []int{len(found.Items), len(copies.Items)})
			},
		} {
			reads[name] = b.blocksRead(do)
		}
		return reads
	}
	if own, all = pages(tenants{"t7"}), map[string]int{}; scopes > 1000 {
		all = pages(tenants{"*"})
	}
	ignored, err := cold.ReviewStore{Ledger: b.l}.Counts(ctx, &review.Filter{Tenants: tenants{"t1"}}, false)
	require.NoError(t, err)
	require.EqualValues(t, 1+50*months, ignored.DeadLetters)
	own["loop check"] = b.blocksRead(func() { must(b.l.Resent(ctx, now, 20, nil)); must(b.l.FlowHours(ctx, now, 50)) })
	b.exec(`delete from dedup_lease`)
	own["daily sums"] = b.blocksRead(func() { require.NoError(t, b.l.SumDays(ctx)) })
	all["open items again"] = b.blocksRead(func() { must(b.l.OpenItems(ctx)); must(b.l.OpenItems(ctx)) }) - b.blocksRead(func() { must(b.l.OpenItems(ctx)) })
	return own, all
}

//suite:full
func TestPagesAndIdleJobsReadNoOtherScopes(t *testing.T) {
	t.Parallel()
	const few, many = 40, 4000
	narrow, _ := pageReads(t, few, 0)
	wide, all := pageReads(t, many, 0)
	old, _ := pageReads(t, few, 84)
	t.Logf("with 84 months: %v", old)
	t.Logf("pages read with %d scopes: %v\nwith %d: %v\nfor all tenants: %v", few, narrow, many, wide, all)
	for path, n := range narrow {
		require.Positive(t, n, path)
		require.LessOrEqual(t, wide[path], 2*n, path)
		require.LessOrEqual(t, old[path], 2*n, path)
	}
	require.Less(t, all["overview of a day"], many/2, "far less than a probe for each scope")
	require.Less(t, all["open items again"], many/100)
}
