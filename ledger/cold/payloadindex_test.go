package cold_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/hung"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
	"dedupledger/migrations"
)

const fillMonthSQL = `
insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset,
                          scope, key, alias_of, payload_sha256, hash_mode, flow)
select i, at, at, at + interval '1 day', 1, '02000000-0000-0000-0000-000000000000', 0, 0, i, 't1:as2', 'filler' || i, case when i % 2 = 0 then 'other' end,
       sha256(int8send(i)), 'raw', 'as2'
from generate_series(1, $1::bigint) i, lateral (select date_trunc('month', now(), 'UTC') + i * interval '1 microsecond' as at) t`

// rowsRead returns how many rows of the ledger do reads, on connections of its own.
func (b *bundle) rowsRead(do func()) int {
	b.Helper()
	read := func() int {
		b.l.Close() // a server process reports its counts when it ends
		require.Eventually(b, func() bool {
			return b.one("select count(*) from pg_stat_activity where datname = current_database() and usename = 'dedup_app'") == "0"
		}, hung.Limit, 5*time.Millisecond)
		b.exec("select pg_stat_force_next_flush()")
		n, err := strconv.Atoi(b.one("select sum(seq_tup_read + idx_tup_fetch) from pg_stat_user_tables where relname like 'dedup_ledger%'"))
		require.NoError(b, err)
		b.l = b.open(cold.Config{})
		return n
	}
	before := read()
	do()
	return read() - before
}

// None of them may scan a month that has no payload B-tree.
func TestReopenReplayAndSearchWithoutThePayloadTree(t *testing.T) {
	t.Parallel()
	const rows = 30_000
	b := setup(t)
	month := b.unvacuumedMonth() // a vacuum's scans would be counted
	b.l.Close()
	b.l = b.open(cold.Config{KeepPerKey: 1})
	s := b.session(1, 0)
	records := []rec{
		{offset: 0, key: "p", aliases: []string{"a"}, payload: "x"},
		{offset: 1, key: "p", payload: "x"},
		{offset: 2, key: "p", payload: "x"},
		{offset: 3, key: "q", payload: "y"},
		{offset: 4, key: "q", payload: "z"},
		{offset: 5, key: "q", payload: "y"},
	}
	s.run(records...)
	b.exec(`update dedup_position set w_epoch = d_epoch, w_offset = d_offset`)
	require.Equal(t, "1 4", b.one(`select string_agg(origin_offset::text, ' ' order by origin_offset) from dedup_event`))
	b.exec(fillMonthSQL, rows)
	verdicts := func(want string, records ...rec) {
		var regs []ledger.Registration
		for _, r := range records {
			r.key, r.aliases = "changed-rules", nil
			regs = append(regs, s.registration(r))
		}
		all, err := cold.ActionStore{Ledger: b.l}.Verdicts(t.Context(), regs, ago(0))
		require.NoError(t, err)
		got := ""
		for i := range all {
			got += fmt.Sprint(all[i].Verdict, " ")
		}
		require.Equal(t, want, strings.TrimSpace(got))
	}

	require.Less(t, b.rowsRead(func() { verdicts("NEW SEEN SEEN NEW DRIFT", records[:5]...) }), 50)
	require.Less(t, b.rowsRead(func() {
		done, err := b.l.Reopen(t.Context(), &ledger.Reopening{Key: ledger.Key{Scope: "t1:as2", Key: "a"}, Actor: "ops", Reason: "INC-90"})
		require.NoError(t, err)
		require.Len(t, done.Rows, 2)
	}), 50)

	b.exec("select brin_summarize_new_values($1::text::regclass)", month+"_payload_bloom")
	require.Less(t, b.rowsRead(func() { verdicts("SEEN", records[5]) }), rows/3, "no copy of it has an event")
	require.Less(t, b.rowsRead(func() {
		found, err := b.l.Registrations(t.Context(), &ledger.RegistrationsQuery{Tenants: tenants{"t1"}, Scope: "t1:as2", PayloadSHA256: sha("y")})
		require.NoError(t, err)
		require.Len(t, found.Items, 1)
	}), rows/3)
}

func TestEnsureReplacesTheSharedPayloadTree(t *testing.T) {
	t.Parallel()
	b := setup(t)
	payloadIndexes := func() (kinds string) {
		all, err := cold.ListMonths(t.Context(), cold.Config{URL: b.url("dedup_read")})
		require.NoError(t, err)
		for _, m := range all {
			kinds += m.PayloadIndex + " "
		}
		return kinds + b.one(`select count(*) from pg_indexes where tablename like 'dedup_ledger%' and indexdef like '%payload_sha256%'`)
	}
	const bloom = `select string_agg(distinct substring(indexdef from ' USING .*'), ' | ') from pg_indexes where indexname like '%_payload_bloom'`
	ofNewMonths := b.one(bloom)
	b.closedMonth("2001-01")
	// As `dedup migrate up` leaves a ledger of release 0.2.0 that has rows.
	b.exec(`do $$ declare i regclass; begin
		for i in select oid from pg_class where relname like '%_payload_bloom' loop execute 'drop index ' || i; end loop; end $$`)
	b.exec("create index dedup_ledger_payload_head on dedup_ledger (substr(payload_sha256, 1, 7))")
	require.Equal(t, "btree btree btree btree btree 6", payloadIndexes())

	reader := b.held("lock table only dedup_ledger in access share mode")
	e := b.startEnsure(t.Context(), cold.Upkeep{})
	e.awaitLine(t, "a transaction holds dedup_ledger; trying again")
	require.Equal(t, []string{"NEW"}, b.session(1, 0).run(rec{key: "k"}))
	require.NoError(t, reader.Rollback(t.Context()))
	require.Len(t, e.result(t).Indexed, 5)
	require.Equal(t, "btree bloom bloom bloom bloom 5", payloadIndexes())
	require.Equal(t, ofNewMonths, b.one(bloom))
	require.NoError(t, migrations.Up(t.Context(), b.url("dedup_owner"), migrations.Options{}))

	b.ensure(cold.Upkeep{PayloadAll: true})
	require.Equal(t, "btree btree btree btree btree 5", payloadIndexes())
	b.ensure(cold.Upkeep{})
	require.Equal(t, "btree bloom bloom bloom bloom 5", payloadIndexes())
}
