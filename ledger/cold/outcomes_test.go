package cold_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/ledgerdb"
	"dedupledger/internal/core/review"
	"dedupledger/internal/core/state"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// reported adds up the report's months, and leaves out what is zero.
func (b *bundle) reported() map[string]int64 {
	b.Helper()
	a, err := b.l.Hours(b.Context(), &ledger.HoursQuery{Tenants: tenants{"t1"}, By: ledger.ByMonth, Since: ago(100 * 24 * time.Hour)})
	require.NoError(b, err)
	all := map[string]int64{}
	for _, h := range a.Items {
		for name, n := range map[string]int64{
			"in": h.In().Count, "drift": h.Drift.Count, "versions": h.Versions, "repeats": h.Duplicates, "unknown": h.Unknown, "observed": h.Observed, "requests": h.Requests,
			"open": h.Items.Open, "released": h.Items.Released, "dismissed": h.Items.Dismissed, "equal": h.Items.Equal, "sent": h.Sent.Released, "replayed": h.Sent.Replayed,
		} {
			if all[name] += n; all[name] == 0 {
				delete(all, name)
			}
		}
	}
	return all
}

func TestOutcomesOutlastARedeliveryAndTheirEvents(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	records := []rec{
		{payload: "a"},
		{payload: "b", onDrift: ledger.DriftPass},
		{payload: "b", onDrift: ledger.DriftPass},
		{payload: "c"},
		{payload: "d"},
		{payload: "e", observe: true},
		{payload: "f", onDrift: ledger.DriftDrop},
	}
	for i := range records {
		records[i].offset, records[i].key = int64(i), "k"
	}
	s.run(records...)
	require.Equal(t, map[string]int64{"in": 7, "drift": 6, "versions": 1, "repeats": 2, "observed": 1, "open": 2}, b.reported())

	records[5].observe, records[6].onDrift = false, ledger.DriftPass
	s.run(records...)
	require.Equal(t, map[string]int64{"in": 7, "drift": 6, "versions": 2, "repeats": 1, "open": 3}, b.reported(), "redelivered under other rules")

	b.exec(`update dedup_sighting set state = 'dismissed' where origin_offset in (3, 4)`)
	release := s.releaseOf(records[3], "")
	release.Again = true // it replaces a later version
	require.Empty(t, b.release(release))
	for range 2 {
		_, err := cold.ActionStore{Ledger: b.l}.Apply(t.Context(), &state.Receipts{Replayed: []state.Replayed{{ID: "r/1", At: b.now(), TenantFlows: map[string]int64{"t1:as2": 4, "t2:as2": 9}}}})
		require.NoError(t, err)
	}
	b.exec(ledgerdb.UnpackSQL)
	b.exec(`delete from dedup_sighting where state is distinct from 'open'`)
	require.Equal(t, map[string]int64{"in": 7, "drift": 6, "versions": 2, "repeats": 1, "open": 1, "released": 1, "dismissed": 1, "sent": 1, "replayed": 4}, b.reported())
}

// The sender stores a receipt, and a worker reads it from the operator topic again later.
func TestAReceiptDoesNotBringBackErasedCounts(t *testing.T) {
	t.Parallel()
	b := setup(t)
	store := func(id string, at time.Time) {
		replayed := state.Replayed{ID: id, At: at, TenantFlows: map[string]int64{"t1:as2": 4}}
		_, err := cold.ActionStore{Ledger: b.l}.Apply(t.Context(), &state.Receipts{Replayed: []state.Replayed{replayed}})
		require.NoError(t, err)
	}
	before := b.now()
	store("r/1", before)
	b.exec(`insert into dedup_action (actor, kind, place, reason, detail) values ('ops', 'tenant.erase', 't1', '', '{"state": "begun"}')`)
	b.exec(`delete from dedup_handled`)

	store("r/1", before)
	require.Empty(t, b.reported())
	store("r/2", b.now())
	require.Equal(t, map[string]int64{"replayed": 4}, b.reported())
}

// After a restore, a worker reads the receipts again, and may meet the erasure's first.
func TestAReleaseFromBeforeAnErasureIsNotCountedAgain(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	copies := []rec{{key: "k", payload: "a"}, {key: "k", payload: "b", offset: 1}}
	s.run(copies...)
	store := func(sentAt time.Time) {
		receipt := s.releaseOf(copies[1], "")
		receipt.SentAt = sentAt
		_, err := cold.ActionStore{Ledger: b.l}.Apply(t.Context(), &state.Receipts{Resends: []state.Resend{*receipt}})
		require.NoError(t, err)
	}
	before := b.now()
	b.exec(`insert into dedup_action (actor, kind, place, reason, detail) values ('ops', 'tenant.erase', 't1', '', '{"state": "done"}')`)

	store(before)
	require.Zero(t, b.reported()["sent"])
	store(b.now())
	require.EqualValues(t, 1, b.reported()["sent"])
}

func TestARejectionFromBeforeAnErasureIsNotCountedAgain(t *testing.T) {
	t.Parallel()
	b := setup(t)
	counted := func(at time.Time) (n int) {
		b.exec(`insert into dedup_action (at, actor, kind, scope, key, reason, detail)
			values ($1, 'erp', 'reject', 't1:as2', 'k', '', jsonb_build_object('outcome', 'done', 'rejected',
				jsonb_build_object('flow', 'as2', 'delivery', gen_random_uuid(), 'sha256', repeat('ab', 32))))`, at)
		require.NoError(t, b.admin.QueryRow(t.Context(), `select count(*) from dedup_handled`).Scan(&n))
		return n
	}
	before := b.now()
	b.exec(`insert into dedup_action (actor, kind, place, reason, detail) values ('ops', 'tenant.erase', 't1', '', '{"state": "done"}')`)

	require.Zero(t, counted(before))
	require.Equal(t, 1, counted(b.now()))
}

func TestOnlyOldAndWideDaysAreMerged(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.exec(`insert into dedup_hour (scope, hour, status, count, bytes, versions, repeats, observed, requests)
		select 't' || s || ':as2', date_trunc('day', now(), 'UTC') + make_interval(hours => h - 24 * d), 'DRIFT', 9, 1, nullif(d, 70) / d, nullif(d, 70) / d, 0, 0
		from (values (40, 500), (50, 500), (70, 2)) x (d, scopes), generate_series(1, scopes) s, generate_series(1, 23) h`)
	want := map[string]int64{"in": 621, "drift": 621, "versions": 46, "repeats": 46, "unknown": 207}
	require.Equal(t, want, b.reported())
	require.NoError(t, b.l.SumDays(t.Context()))
	require.Equal(t, want, b.reported())
	a, err := b.l.Hours(t.Context(), &ledger.HoursQuery{Tenants: tenants{"t1"}, Since: ago(100 * 24 * time.Hour)})
	require.NoError(t, err)
	require.Len(t, a.Items, 23+1+23)
	for i, h := range a.Items {
		require.Equal(t, []bool{i < 23, i == 23}, []bool{h.Incomplete, h.WholeDay}, h.At)
	}
}

func TestNewVersionsAreNoLoop(t *testing.T) {
	t.Parallel()
	b, ctx := setup(t), t.Context()
	var records []rec
	for i := range int64(210) { // enough to be summed
		records = append(records, rec{offset: i, key: "edifact:BUSY/R/1", payload: fmt.Sprint(i), onDrift: ledger.DriftPass})
	}
	for i := range int64(22) {
		records = append(records, rec{offset: 210 + i, key: "edifact:LOOP/R/1", payload: fmt.Sprint(min(i, 1)), onDrift: ledger.DriftPass})
	}
	b.session(1, 0).run(records...)
	now := b.now()
	resent, err := b.l.Resent(ctx, now, 20, nil)
	require.NoError(t, err)
	loops, _ := ledger.JudgeLoops(now, 20, nil, resent)
	require.Len(t, loops, 1)
	require.EqualValues(t, 20, loops[0].Duplicates)
	storms, err := b.l.FlowHours(ctx, now, 21)
	require.NoError(t, err)
	require.Empty(t, storms)
	for range 2 {
		listed, err := b.l.Loops(ctx, &ledger.LoopsQuery{Tenants: tenants{"t1"}, MinDuplicates: 20})
		require.NoError(t, err)
		require.Len(t, listed.Items, 1)
		require.EqualValues(t, 20, listed.Items[0].Duplicates)
		ranked, err := cold.ReviewStore{Ledger: b.l}.Partners(ctx, &review.PartnersQuery{Tenants: tenants{"t1"}, By: ledger.ByDay, Threshold: 20})
		require.NoError(t, err)
		require.Equal(t, review.Tally{Drifts: 21, Versions: 1, Repeats: 20, Loops: 1}, ranked.Items[0].Tally)
		require.Equal(t, review.Tally{Drifts: 209, Versions: 209}, ranked.Items[1].Tally)
		require.NoError(t, b.l.SumEventsBefore(ctx, now))
	}
}

func TestOneTenantsQueueHidesNoOther(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.exec(`insert into dedup_sighting (seen_at, origin_gate, scope, status, state, payload_sha256, flow)
		select clock_timestamp(), 1, 't' || greatest(0, n - 10500) || ':as2', 'INVALID', 'open', sha256(''), 'as2' from generate_series(1, 10800) n`)
	open, err := b.l.OpenItems(t.Context())
	require.NoError(t, err)
	require.Len(t, open, 301)
	require.Equal(t, ledger.OpenItems{Tenant: "t0", Kind: "invalid", Count: 10500}, open[0])
}

func TestRecoveryAndTheAPICountOutcomes(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s, first := b.session(1, 0), ago(time.Minute)
	var outputs []ledger.RecoveredOutput
	for i, reason := range []string{"", ledger.ReasonCorrection, ledger.ReasonRepeated, "", ""} {
		o := outputOf(new(s.registration(rec{offset: int64(i), key: "k", payload: fmt.Sprint(i)})), &ledger.Entry{FirstSeenAt: first, ExpiresAt: first.Add(time.Hour)})
		if i > 0 {
			o.Verdict, o.Reason, o.Observed = ledger.Drift, reason, i == 4
		}
		outputs = append(outputs, o)
	}
	s.learn(5, 0, outputs...)
	s.learn(5, 0, outputs...)
	require.Equal(t, map[string]int64{"in": 5, "drift": 4, "versions": 1, "repeats": 1, "observed": 1, "open": 1}, b.reported())

	b = setup(t)
	b.asked(ask{key: "a", attempt: "1"})
	b.asked(ask{key: "a", attempt: "2"}, ask{key: "b", attempt: "3"})
	require.Equal(t, map[string]int64{"in": 3, "requests": 2}, b.reported())
}
