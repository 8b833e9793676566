package cold_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// eventReads returns the pages that each search reads. The quiet tenant t1 has one resend, whose row
// is gone. After it, busy tenants have resent the given number of other messages.
func eventReads(t *testing.T, others int) map[string]int {
	t.Helper()
	b := setup(t)
	b.session(1, 0).run(rec{offset: 0, key: "k", payload: "a"}, rec{offset: 1, key: "k", payload: "a"})
	b.exec(`delete from dedup_ledger`)
	b.exec(`insert into dedup_sighting (seen_at, row_first_seen_at, origin_gate, scope, key, status, payload_sha256, flow)
		select clock_timestamp(), now(), 2, 'u' || n % 20 || ':as2', 'k' || n, 'SEEN', sha256(n::text::bytea), 'as2'
		from generate_series(1, $1::integer) n`, others)
	b.exec(`vacuum analyze`)

	reads := map[string]int{}
	for name, q := range map[string]ledger.RecordEventsQuery{
		"a tenant":                 {Tenants: tenants{"t1"}},
		"a flow":                   {Tenants: tenants{"*"}, Scope: "t1:as2"},
		"a key of a tenant":        {Tenants: tenants{"t1"}, Key: "k"},
		"a key in all tenants":     {Tenants: tenants{"*"}, Key: "k"},
		"a payload in all tenants": {Tenants: tenants{"*"}, PayloadSHA256: sha("a")},
	} {
		reads[name] = b.blocksRead(func() { require.Equal(t, "1", b.copies(q), name) })
	}
	reads["a busy tenant's first page"] = b.blocksRead(func() {
		page, err := b.l.RecordEvents(t.Context(), &ledger.RecordEventsQuery{Tenants: tenants{"u1"}, Limit: 10})
		require.NoError(t, err)
		require.Len(t, page.Items, 10)
	})
	return reads
}

//suite:full
func TestSearchesForEventsDoNotGrowWithAFlood(t *testing.T) {
	t.Parallel()
	few := eventReads(t, 2000)
	many := eventReads(t, 20_000)
	t.Logf("pages read among few: %v\namong many: %v", few, many)
	for name, pages := range few {
		require.Positive(t, pages, name)
		require.LessOrEqual(t, many[name], pages+pages/4, name)
	}
}

// Without statistics, the planner expects any period to have next to no events.
func TestAHistoryReadsNoOtherEventsOfItsPeriod(t *testing.T) {
	t.Parallel()
	const others = 1000
	b := setup(t)
	b.exec(`do $$ declare t regclass; begin
		for t in select inhrelid from pg_inherits where inhparent = 'dedup_sighting'::regclass loop
			execute format('alter table %s set (autovacuum_enabled = off)', t);
		end loop;
	end $$`)
	first := b.session(1, 0).register(rec{offset: 0, key: "k", payload: "a"}, rec{offset: 1, key: "k", payload: "b"}).Now
	b.exec(`insert into dedup_sighting (seen_at, row_first_seen_at, origin_gate, scope, key, status, payload_sha256, flow)
		select $2, $2, 2, 't1:as2', 'k' || n, 'SEEN', sha256(n::text::bytea), 'as2'
		from generate_series(1, $1::integer) n`, others, first)

	read := b.fetchedFrom("dedup_sighting%", func() {
		history, err := b.l.History(t.Context(), &ledger.HistoryQuery{Tenants: tenants{"t1"}, Scope: "t1:as2", Key: "k", Since: first})
		require.NoError(t, err)
		require.Len(t, history.Events, 2)
	})
	require.Positive(t, read)
	require.Less(t, read, others/10)
}
