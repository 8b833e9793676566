package cold_test

import (
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"dedupledger/integration/ledgerdb"
	"dedupledger/internal/core/review"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// summedLedger has events on four days that end an hour or more ago.
type summedLedger struct {
	*bundle
	end time.Time
}

// add inserts n events of the key (# is their number), evenly spread from one hour before the
// end to another, and counts them on their rows.
func (b summedLedger) add(n int, from, to float64, scope, key, status string) {
	b.Helper()
	first := b.end.AddDate(0, 0, -5)
	b.exec(`with e as (
			insert into dedup_sighting (seen_at, row_first_seen_at, origin_gate, scope, key, status, payload_sha256, flow)
			select $1::timestamptz - ($3::float8 - ($3 - $4::float8) * i / $2::integer) * interval '1 hour', case when $7::text <> 'INVALID' then $8::timestamptz end,
				2, $5::text, replace($6, '#', i::text), $7, sha256(int4send(i)), split_part($5, ':', 2)
			from generate_series(0, $2 - 1) i returning *),
		k as (select key, count(*) as n, max(seen_at) as last from e where status <> 'INVALID' group by 1),
		u as (update dedup_ledger d set retry_count = retry_count + n, last_seen_at = greatest(last_seen_at, last) from k
			where d.scope = $5 and d.key = k.key returning d.key)
		insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset,
			scope, key, payload_sha256, hash_mode, flow, retry_count)
		select dedup_digest($5, key), $8, last, $8 + interval '30 days', 1, gen_random_uuid(), 0, 0, 0, $5, key, sha256(''), 'raw', 'edi', n
		from k where key not in (select key from u)`, b.end, n, from, to, scope, key, status, first)
}

func (b summedLedger) answers() (all []any) {
	b.Helper()
	for _, hours := range []int{11, 30, 120} {
		span := ledger.Span{Since: b.end.Add(-time.Duration(hours) * time.Hour), Until: b.end}
		for _, q := range []review.PartnersQuery{
			{By: ledger.ByHour, Tenants: tenants{"*"}},
			{By: ledger.ByDay, Tenants: tenants{"*"}, Limit: 2},
			{By: ledger.ByMonth, Tenants: tenants{"beta"}},
			{By: ledger.ByDay, Tenants: tenants{"*"}, Flow: "edi", Partner: "P1"},
			{By: ledger.ByDay, Tenants: tenants{"*"}, Verdict: ledger.Drift},
		} {
			q.Span, q.Threshold = span, 20
			page, err := cold.ReviewStore{Ledger: b.l}.Partners(b.Context(), &q)
			require.NoError(b, err)
			require.NotEmpty(b, page.Items)
			all = append(all, page.Items, page.Total)
		}
		for _, least := range []int64{3, 10, 20} {
			all = append(all, b.loops(span, least))
		}
	}
	return all
}

func (b summedLedger) loops(span ledger.Span, least int64) []ledger.Loop {
	b.Helper()
	loops, err := b.l.Loops(b.Context(), &ledger.LoopsQuery{Tenants: tenants{"*"}, Span: span, MinDuplicates: least})
	require.NoError(b, err)
	return loops.Items
}

// requireSameAnswers compares the answers with the present sums, with renewed ones and without any.
func (b summedLedger) requireSameAnswers() {
	b.Helper()
	before := b.answers()
	require.NoError(b, b.l.SumEvents(b.Context()))
	require.Equal(b, "0", b.one(`select count(*) from dedup_sum_change`))
	renewed := b.answers()
	b.exec(`delete from dedup_sum_day`)
	want := b.answers()
	require.Equal(b, want, before)
	require.Equal(b, want, renewed)
	require.NoError(b, b.l.SumEvents(b.Context()))
}

func newSummedLedger(t *testing.T) summedLedger {
	t.Helper()
	b := summedLedger{setup(t), time.Now().UTC().Truncate(time.Hour).Add(-time.Hour)}
	b.exec(`select dedup_month(now() - interval '7 days')`)
	b.exec(`insert into dedup_scope (scope) values ('acme:edi'), ('beta:edi')`)
	b.add(1500, 96, 0, "acme:edi", "edifact:P1/H/#", "SEEN")
	b.add(200, 96, 0, "acme:as2", "edifact:P1/H/#", "DRIFT")
	b.add(300, 96, 0, "beta:edi", "x12:P2/H/#", "SEEN")
	b.add(90, 96, 0, "beta:edi", "", "INVALID")
	b.add(60, 96, 0, "acme:edi", "edifact:SLOW/H/1", "SEEN")
	b.add(19, 10, 9, "beta:edi", "edifact:NEARLY/H/1", "SEEN")
	return b
}

func TestSumsOfEventsChangeNoAnswer(t *testing.T) {
	t.Parallel()
	b := newSummedLedger(t)
	b.requireSameAnswers()
	for _, change := range []string{
		`delete from dedup_sighting where key like 'edifact:P1/H/%7'`,
		`update dedup_sighting set status = 'INVALID' where key like 'edifact:P1/H/%3'`,
		`update dedup_sighting set row_key = 'edifact:SLOW/H/1' where key like 'edifact:P1/H/%11'`,
	} {
		b.exec(change)
		b.requireSameAnswers()
	}
	b.add(25, 28, 27, "acme:edi", "edifact:RECOVERED/H/1", "SEEN")
	b.requireSameAnswers()

	b.exec(`update dedup_sighting set state = 'dismissed'`)
	require.Equal(t, "0", b.one(`select count(*) from dedup_sum_change`), "a review changes no count")
	b.session(1, 0).run(rec{offset: 0, key: "k", payload: "a"}, rec{offset: 1, key: "k", payload: "a"})
	require.Equal(t, "0", b.one(`select count(*) from dedup_sum_change`), "a registration fires no trigger")
}

func TestSumsOfEventsAreUsedAndRenewed(t *testing.T) {
	t.Parallel()
	b := newSummedLedger(t)
	require.NoError(t, b.l.SumEvents(t.Context()))
	want := b.answers()
	b.exec(`update dedup_sum_partner set resends = resends + 1`)
	require.NoError(t, b.l.SumEvents(t.Context()))
	require.NotEqual(t, want, b.answers())

	b.exec(`update dedup_sum_day set begun_at = now() - interval '25 hours'`)
	for range 5 { // one day at a time
		require.NoError(t, b.l.SumEvents(t.Context()))
	}
	require.Equal(t, want, b.answers())
}

func TestLoopThatBeganBeforeItsKeyWasFrequent(t *testing.T) {
	t.Parallel()
	b := newSummedLedger(t)
	const key = "edifact:LATE/H/1"
	b.add(9, 50, 49, "acme:edi", key, "SEEN")
	require.NoError(t, b.l.SumEvents(t.Context()))
	require.Equal(t, "0", b.one(`select count(*) from dedup_sum_key where key = '`+key+`'`))
	b.add(11, 2, 1, "acme:edi", key, "SEEN")
	loops := b.loops(ledger.Span{Since: b.end.Add(-60 * time.Hour)}, 20)
	require.Len(t, loops, 2)
	require.Equal(t, key, loops[0].Key)
	b.requireSameAnswers()
}

func TestLoopThatBeganWithItsRow(t *testing.T) {
	t.Parallel()
	b := newSummedLedger(t)
	const key = "edifact:YOUNG/H/1"
	// On whole days: the last may have too few events to be summed.
	b.add(9, 74, 73.9, "acme:edi", key, "SEEN")
	b.add(6, 50, 49.9, "acme:edi", key, "SEEN")
	b.add(5, 26, 25.9, "acme:edi", key, "SEEN")
	first := b.end.Add(-74 * time.Hour)
	b.exec(`update dedup_ledger set first_seen_at = $2 where key = $1`, key, first)
	b.exec(`update dedup_sighting set row_first_seen_at = $2 where key = $1`, key, first)
	b.requireSameAnswers()
	require.Equal(t, "20", b.one(`select sum(events) from dedup_sum_key where key = '`+key+`'`))
}

func TestNumberedEventsAreSummedWithoutTheirRows(t *testing.T) {
	t.Parallel()
	b := newSummedLedger(t)
	b.add(20, 80, 30, "acme:edi", "edifact:EXACTLY/H/1", "SEEN")
	b.exec(`update dedup_sighting s set retry_number = n.number
		from (select scope, key, seen_at, row_number() over (partition by scope, key order by seen_at) as number from dedup_sighting) n
		where (s.scope, s.key, s.seen_at) = (n.scope, n.key, n.seen_at) and s.status <> 'INVALID'`)
	b.requireSameAnswers()
	const summed = `select sum(events) from dedup_sum_key where key = 'edifact:EXACTLY/H/1' or key like 'edifact:P1/%'`
	require.Equal(t, "11", b.one(summed))

	b.exec(`update dedup_ledger set retry_count = 1000`) // a lookup would find every row frequent
	b.exec(`delete from dedup_sum_day`)
	require.NoError(t, b.l.SumEvents(t.Context()))
	require.Equal(t, "11", b.one(summed))
}

func TestEventsAreNumberedUntilTheyMove(t *testing.T) {
	t.Parallel()
	b := setup(t)
	numbers := func(key string) string {
		return b.one(`select string_agg(coalesce(retry_number::text, '?'), ' ' order by seen_at, origin_offset) from dedup_event where key = '` + key + `'`)
	}
	s := b.session(1, 0)
	s.run(rec{offset: 0, key: "k", payload: "a"}, rec{offset: 1, key: "k", payload: "a"}, rec{offset: 2, key: "k", payload: "b"})
	s.run(rec{offset: 3, key: "k", payload: "a"}, rec{offset: 4, key: "k", payload: "a"})
	require.Equal(t, "1 2 3 4", numbers("k"))

	b.exec(ledgerdb.UnpackSQL)
	b.exec(`update dedup_sighting set state = 'dismissed', row_key = row_key where status = 'DRIFT'`)
	b.exec(`update dedup_sighting set row_key = 'other' where origin_offset = 3`)
	b.exec(`update dedup_sighting set row_first_seen_at = seen_at + interval '1 second' where origin_offset = 4`)
	require.Equal(t, "1 2 ? ?", numbers("k"))

	b.asked(ask{key: "api", payload: "a", attempt: "1"})
	b.asked(ask{key: "api", payload: "a", attempt: "2"})
	_, err := b.l.CountDuplicates(t.Context(), &ledger.DuplicateFlush{Process: uuid.New(), Number: 1, Rows: []ledger.DuplicatedRow{b.repeated("api", 2, 0)}})
	require.NoError(t, err)
	require.Equal(t, "{1,2,3}", b.one(`select array_agg(retry_number order by retry_number)::text from dedup_sighting where key = 'api'`))
}

func TestSumsOfEventsAreExtended(t *testing.T) {
	t.Parallel()
	b := newSummedLedger(t)
	b.add(900, 41, 38, "acme:edi", "edifact:P3/H/#", "SEEN")
	want := b.answers()
	for _, hours := range []int{40, 39, 20} {
		require.NoError(t, b.l.SumEventsBefore(t.Context(), b.end.Add(-time.Duration(hours)*time.Hour-time.Minute)))
		require.Equal(t, want, b.answers())
	}
	b.requireSameAnswers()
}

func TestSumsWaitForAnOpenTransaction(t *testing.T) {
	t.Parallel()
	began, settled, err := setup(t).l.SettledBesideTransaction(t.Context())
	require.NoError(t, err)
	require.False(t, settled.After(began.Add(-4*time.Second)))
}
