package cold_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/review"
	"dedupledger/internal/core/state"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// receipts returns what a filter would write to the operator topic next, without the positions, which each test opens.
func (b *bundle) receipts() (all []state.Decision) {
	b.Helper()
	store := cold.ActionStore{Ledger: b.l}
	for {
		page, err := store.UnwrittenDecisions(b.Context(), "")
		require.NoError(b, err)
		if len(page) == 0 {
			return all
		}

		require.NoError(b, store.MarkWritten(b.Context(), "topic", page))
		for _, d := range page {
			require.True(b, d.Kind != state.KindDismiss || d.Receipt.Dismissed.Valid())
			if d.Kind != state.KindOpen {
				all = append(all, *d.Receipt)
			}
		}
	}
}

func (b *bundle) repeat(receipts []state.Decision) {
	b.Helper()
	for some := range slices.Chunk(receipts, 500) {
		batch := &state.Decisions{TopicID: uuid.New(), To: 1, WrittenTo: "topic", Decisions: some}
		_, err := cold.ActionStore{Ledger: b.l}.RepeatDecisions(b.Context(), batch)
		require.NoError(b, err)
	}
}

// rejectAll takes back the first delivery of every row.
func (b *bundle) rejectAll() {
	b.exec(`select dedup_give_back(false, 'erp', 'outage', scope, key, first_seen_at,
		dedup_delivery(origin_topic, origin_partition, origin_offset, first_seen_at), 'raw-1/0/' || origin_offset, false)
		from dedup_ledger where alias_of is null`)
}

func (b *bundle) dismissAll() {
	b.Helper()
	filter := review.Filter{Tenants: tenants{"*"}, Until: time.Now().Add(time.Hour)}
	for more := true; more; {
		done, err := cold.ReviewStore{Ledger: b.l}.Dismiss(b.Context(), &review.Dismissal{Actor: "maria", Why: "checked", Filter: filter})
		require.NoError(b, err)
		more = done.More
	}
}

// waiting counts the open drifts, dead letters and gaps.
func (b *bundle) waiting(of tenants) []int64 {
	b.Helper()
	counts, err := cold.ReviewStore{Ledger: b.l}.Counts(b.Context(), &review.Filter{Tenants: of}, false)
	require.NoError(b, err)
	return []int64{counts.Drifts, counts.DeadLetters, counts.Gaps}
}

func TestDismissalsSurviveARestore(t *testing.T) {
	t.Parallel()
	first := ago(time.Minute)
	backup := func() *bundle {
		b := setup(t)
		b.exec(`select dedup_month($1)`, first)
		b.exec(`insert into dedup_sighting (seen_at, row_first_seen_at, origin_gate, scope, key, status, state, payload_sha256, flow, origin_client, origin_attempt)
			values ($1, $1, 2, 't1:as4', 'k', 'DRIFT', 'open', sha256('a'), 'as4', 'gateway', 'sqs/1')`, first)
		return b
	}
	recoverOutputs := func(b *bundle) {
		s := b.session(1, 0)
		recovered := s.recoveryBatch(20, 1,
			s.learned(ledger.New, rec{offset: 0, key: "k", payload: "a"}, first),
			s.learned(ledger.Drift, rec{offset: 1, key: "k", payload: "b"}, first),
			s.learned(ledger.Drift, rec{offset: 2, key: "k", payload: "undecided"}, first),
			s.learned(ledger.Invalid, rec{offset: 3, reason: "key.missing", payload: "c"}, time.Time{}))
		recovered.Gaps = []ledger.Range{
			{From: ledger.Position{Offset: 4}, To: ledger.Position{Offset: 6}},
			{From: ledger.Position{Offset: 8}, To: ledger.Position{Offset: 9}},
		}
		_, _, err := b.l.Recover(t.Context(), recovered)
		require.NoError(t, err)
	}

	lost := backup()
	recoverOutputs(lost)
	lost.rejectAll()
	request := ledger.RecordAddress{Client: "gateway", Attempt: "sqs/1", Text: "api:gateway/sqs/1"}
	for _, place := range []ledger.RecordAddress{raw(0, 0), raw(0, 1), raw(0, 3), raw(0, 5), request} {
		_, err := lost.dismiss(ledger.Dismissal{Address: place})
		require.NoError(t, err)
	}
	receipts := lost.receipts()

	const audit = `select string_agg(concat_ws(' ', at, actor, reason, place, key), ',' order by at) from dedup_action
		where id in (select action from dedup_sighting union select action from dedup_gap
		             union select item_action from dedup_decision where kind = 'reject')`
	for _, inBackup := range []bool{false, true} {
		b := backup()
		if inBackup {
			recoverOutputs(b)
			slices.Reverse(receipts) // compaction keeps the last copy of a receipt that was written twice
		}
		b.repeat(receipts)
		if !inBackup {
			recoverOutputs(b)
		}
		b.repeat(receipts)

		require.Equal(t, lost.one(audit), b.one(audit))
		require.Empty(t, b.receipts())
		require.Equal(t, []int64{1, 0, 1}, b.waiting(tenants{"*"}))
	}

	lost.exec(`insert into dedup_action (actor, kind, place, reason, detail) values ('ops', 'tenant.erase', 't1', '', '{"state": "done"}')`)
	require.Equal(t, "0", lost.one(`select count(*) from dedup_decision where doc->>'scope' like 't1:%'`), "an erasure deletes the receipts")
}

//suite:full
func TestABulkDismissalSurvivesARestore(t *testing.T) {
	t.Parallel()
	pagesPerItem := func(items int) int {
		lost, restored := setup(t), setup(t)
		for _, b := range []*bundle{lost, restored} {
			b.withoutAutovacuum()
			b.addEvents(items, "acme:edi", "", "INVALID", "edifact.no_unz")
		}

		pages := lost.pagesRead(lost.dismissAll)
		receipts := lost.receipts()
		pages += restored.pagesRead(func() { restored.repeat(receipts) })
		require.Equal(t, []int64{0, 0, 0}, restored.waiting(tenants{"*"}))
		return pages / items
	}
	require.LessOrEqual(t, pagesPerItem(10_000), 2*pagesPerItem(500))
}

func TestAQueueReadsNoRejectionsOfOtherTenants(t *testing.T) {
	t.Parallel()
	const rejections = 300
	b, other := setup(t), tenants{"t2"}
	b.withoutAutovacuum()
	records := make([]rec, rejections)
	for i := range records {
		records[i] = rec{offset: int64(i), key: fmt.Sprint(i), payload: fmt.Sprint(i)}
	}
	b.session(1, 0).run(records...)

	look := func() {
		require.Equal(t, []int64{0, 0, 0}, b.waiting(other))
		_, err := cold.ReviewStore{Ledger: b.l}.Items(t.Context(), &review.ItemsQuery{Tenants: other})
		require.NoError(t, err)
		_, err = b.l.RecordEvents(t.Context(), &ledger.RecordEventsQuery{Tenants: other, State: ledger.ActOpen})
		require.NoError(t, err)
	}
	before := b.pagesRead(look)
	b.rejectAll()
	require.LessOrEqual(t, b.pagesRead(look), 2*before)
	require.Equal(t, []int64{rejections, 0, 0}, b.waiting(tenants{"t1"}))
}
