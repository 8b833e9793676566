package cold_test

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/review"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// reviewDay is in the past, so that no test depends on today.
func reviewDay() time.Time { return time.Date(2024, 3, 10, 0, 0, 0, 0, time.UTC) }

// addEvents inserts n events, a minute apart from the start of reviewDay. key may contain # for the
// event's number. SEEN is closed and everything else open.
func (b *bundle) addEvents(n int, scope, key, status, reason string) {
	b.Helper()
	b.exec(`select dedup_month($1)`, reviewDay())
	b.exec(`insert into dedup_sighting (seen_at, row_first_seen_at, origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset,
			scope, key, status, state, reason, payload_sha256, flow)
		select $1::timestamptz + i * interval '1 minute', case when $5::text <> 'INVALID' then $1::timestamptz end, 1, '01000000-0000-0000-0000-000000000000', 0, 0,
			(select count(*) from dedup_sighting) + i, $3::text, nullif(replace($4, '#', i::text), ''), $5, case when $5 <> 'SEEN' then 'open' end, nullif($6, ''),
			sha256(int8send((random() * 1e15)::bigint)), split_part($3, ':', 2)
		from generate_series(0, $2::integer - 1) i`, reviewDay(), n, scope, key, status, reason)
}

func TestARowThatIsOlderThanItsLedgerHasTodaysHash(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s, ctx := cold.ReviewStore{Ledger: b.l}, t.Context()
	b.addEvents(1, "acme:orders", "hdr:order-#", "DRIFT", "hash.body/1")
	b.exec(`insert into dedup_scope (scope) values ('acme:orders')`)
	shown := func() []string {
		all := review.Filter{Tenants: tenants{"*"}}
		counts, err := s.Counts(ctx, &all, true)
		require.NoError(t, err)
		page, err := s.Items(ctx, &review.ItemsQuery{Filter: all, Limit: 1})
		require.NoError(t, err)
		return []string{counts.Reasons[0].Reason, page.Items[0].Reason}
	}
	require.Equal(t, []string{"hash.body/1", "hash.body/1"}, shown(), "as after a rebuild without a backup")

	b.exec(`update dedup_migration set tstamp = '2000-01-01'`)
	require.Equal(t, []string{ledger.ReasonNotComparable, ledger.ReasonNotComparable}, shown(), "release 0.3.0 may have made the row")
}

func TestReviewCountsListsAndDismisses(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s, ctx := cold.ReviewStore{Ledger: b.l}, t.Context()
	b.addEvents(1200, "acme:edi", "edifact:A:14/H:14/#", "DRIFT", "")
	b.addEvents(7, "acme:edi", "ubl:inv/vat:DE1/R#/2024-03-01", "DRIFT", "alias")
	b.addEvents(5, "acme:edi", "", "INVALID", "edifact.no_unz")
	b.addEvents(3, "beta:edi", "edifact:A:14/H:14/#", "DRIFT", "")
	b.addEvents(2, "beta:edi", "edifact:A:14/H:14/#", "SEEN", "")
	b.exec(`insert into dedup_scope (scope) values ('acme:edi'), ('beta:edi')`)

	all, err := s.Counts(ctx, &review.Filter{Tenants: tenants{"*"}}, true)
	require.NoError(t, err)
	require.Equal(t, []int64{1210, 5, 4}, []int64{all.Drifts, all.DeadLetters, all.PartnerCount})
	documents := review.Kinds{Documents: true}
	require.Equal(t, []review.Group{
		{Reason: "changed", Count: 1203, Kinds: documents},
		{Reason: "alias", Count: 7, Kinds: documents},
		{Reason: "edifact.no_unz", Count: 5, Kinds: documents},
	}, all.Reasons)
	require.Equal(t, review.Group{Tenant: "acme", Partner: "flow/edi", Reason: "edifact.no_unz", Count: 5, Kinds: documents}, all.Partners[2])
	two, err := s.Counts(ctx, &review.Filter{Tenants: tenants{"*"}, Reason: "alias,edifact.no_unz"}, false)
	require.NoError(t, err)
	require.Equal(t, []int64{7, 5}, []int64{two.Drifts, two.DeadLetters})
	beta, err := s.Counts(ctx, &review.Filter{Tenants: tenants{"beta", "other"}}, true)
	require.NoError(t, err)
	require.Equal(t, []review.Group{{Tenant: "beta", Partner: "A:14", Reason: "changed", Count: 3, Kinds: documents}}, beta.Partners)

	for _, newest := range []bool{false, true} {
		q := &review.ItemsQuery{Tenants: tenants{"*"}, Until: reviewDay().Add(5 * time.Minute), Limit: 3, Newest: newest}
		offsets, last := map[int64]bool{}, time.Time{}
		for more := true; more; more = q.Cursor != "" {
			page, err := s.Items(ctx, q)
			require.NoError(t, err)
			for _, x := range page.Items {
				require.False(t, offsets[x.Origin.Offset] || !last.IsZero() && (newest && x.SeenAt.After(last) || !newest && x.SeenAt.Before(last)))
				offsets[x.Origin.Offset], last = true, x.SeenAt
			}
			q.Cursor = page.Next
		}
		require.Len(t, offsets, 18)
	}

	// Two operators at once, and the items after Until stay open.
	d := &review.Dismissal{Actor: "maria", Why: "INC-88", Filter: review.Filter{
		Tenants: tenants{"acme"}, Partner: "A:14", Reason: review.Changed, Span: ledger.Span{Until: reviewDay().Add(1100 * time.Minute)},
	}}
	var both sync.WaitGroup
	var done [2]*review.Dismissed
	var errs [2]error
	for i := range done {
		both.Go(func() { done[i], errs[i] = s.Dismiss(ctx, d) })
	}
	both.Wait()
	require.Equal(t, [2]error{}, errs)
	require.ElementsMatch(t, done, []*review.Dismissed{{Count: 1000, More: true}, {Count: 100}})
	require.Equal(t, "1100", b.one(`select count(*) from dedup_action`))
	require.Equal(t, "1100", b.one(`select count(*) from dedup_sighting s join dedup_action a on a.id = s.action
		where s.state = 'dismissed' and (a.scope, a.key, a.kind, a.actor) = (s.scope, s.key, 'dismiss', 'maria') and a.place like '%/0/' || s.origin_offset`))
	require.Equal(t, "115", b.one(`select count(*) from dedup_sighting where state = 'open'`))

	d.Filter = review.Filter{Tenants: tenants{"*"}, Verdict: ledger.Invalid, Until: all.Until}
	dead, err := s.Dismiss(ctx, d)
	require.NoError(t, err)
	require.Equal(t, &review.Dismissed{Count: 5}, dead, "items without a key")
}

func TestPartnerInSQLIsPartnerInGo(t *testing.T) {
	t.Parallel()
	b := setup(t)
	want := map[string]int64{}
	for _, scheme := range slices.Concat(review.SchemesWithSender(1), review.SchemesWithSender(2), []string{"json", "hdr"}) {
		for _, fields := range []string{"a:1/b:2/c/d", "a/b", "a", "//c"} {
			want[review.Partner(scheme+":"+fields, "f")]++
		}
		b.addEvents(1, "acme:f", scheme+":a:1/b:2/c/d", "DRIFT", "")
	}
	b.exec(`insert into dedup_sighting (seen_at, origin_gate, scope, key, status, state, payload_sha256, flow)
		select seen_at, 2, scope, split_part(key, ':', 1) || ':' || fields, 'INVALID', state, payload_sha256, flow from dedup_sighting, unnest('{a/b,a,//c}'::text[]) fields`)
	c, err := cold.ReviewStore{Ledger: b.l}.Counts(t.Context(), &review.Filter{Tenants: tenants{"*"}}, true)
	require.NoError(t, err)
	got := map[string]int64{}
	for _, g := range c.Partners {
		got[g.Partner] = g.Count
	}
	require.Equal(t, want, got)
}

func TestPartnersAreRankedWithTheirLoops(t *testing.T) {
	t.Parallel()
	b := setup(t)
	const looping = "edifact:LOOP/H/1"
	b.addEvents(150, "acme:edi", "edifact:MANY/H/#", "SEEN", "")
	b.addEvents(100, "acme:edi", looping, "SEEN", "")
	b.addEvents(4, "acme:edi", "", "INVALID", "edifact.no_unz")
	b.addEvents(9, "beta:edi", "edifact:LOOP/H/#", "DRIFT", "")
	// The loop went on for ten hours after its last stored event, at 01:39.
	b.exec(`insert into dedup_ledger (h, first_seen_at, last_seen_at, expires_at, origin_gate, origin_topic, origin_partition, origin_epoch, origin_offset,
			scope, key, payload_sha256, hash_mode, flow, retry_count)
		values ($1, $2, $2::timestamptz + interval '699 minutes', $2::timestamptz + interval '30 days', 1, gen_random_uuid(), 0, 0, 0, 'acme:edi', $3, sha256(''), 'raw', 'edi', 6100)`,
		ledger.Key{Scope: "acme:edi", Key: looping}.Digest(), reviewDay(), looping)
	rank := func(who tenants, fromHour int, sort string) (lines []string, first *review.PartnerStats) {
		q := &review.PartnersQuery{
			By: ledger.ByHour, Sort: sort, Threshold: 20, Limit: 3,
			Tenants: who, Since: reviewDay().Add(time.Duration(fromHour) * time.Hour), Until: reviewDay().Add(24 * time.Hour),
		}
		for more := true; more; more = q.Cursor != "" {
			page, err := cold.ReviewStore{Ledger: b.l}.Partners(t.Context(), q)
			require.NoError(t, err)
			for _, p := range page.Items {
				if lines = append(lines, fmt.Sprint(p.Tenant, " ", p.Partner, " ", p.Tally)); first == nil {
					first = p
				}
			}
			q.Cursor = page.Next
		}
		return lines, first
	}
	lines, worst := rank(tenants{"*"}, 0, "")
	require.Equal(t, []string{"acme LOOP {6100 0 0 1 0 0}", "acme MANY {150 0 0 0 0 0}", "beta LOOP {0 9 0 0 0 0}", "acme flow/edi {0 0 4 0 0 0}"}, lines)
	require.True(t, worst.Estimated)
	require.Len(t, worst.Periods, 12)
	require.Equal(t, review.Tally{Resends: 600, Loops: 1}, worst.Periods[5].Tally)
	require.Equal(t, []review.Loop{{Scope: "acme:edi", Key: looping, Duplicates: 6100, Last: reviewDay().Add(699 * time.Minute)}}, worst.Looping)
	lines, _ = rank(tenants{"*"}, 0, "deadLetters")
	require.Equal(t, "acme flow/edi {0 0 4 0 0 0}", lines[0])

	b.exec(`update dedup_watch set seen = jsonb_build_object('watched', jsonb_build_array(
		jsonb_build_object('scope', 'acme:edi', 'key', $1::text, 'flow', 'edi', 'first', $2::timestamptz)))`, looping, reviewDay())
	lines, _ = rank(tenants{"*"}, 10, "")
	require.Equal(t, []string{"acme LOOP {990 0 0 1 0 0}"}, lines, "a loop whose events all precede the range")
	lines, _ = rank(tenants{"beta"}, 0, "")
	require.Equal(t, []string{"beta LOOP {0 9 0 0 0 0}"}, lines)

	_, err := cold.ReviewStore{Ledger: b.l}.Partners(t.Context(), &review.PartnersQuery{
		By: ledger.ByHour, Tenants: tenants{"*"}, Since: time.Unix(1, 0),
	})
	require.ErrorIs(t, err, review.ErrTooManyPeriods)
}
