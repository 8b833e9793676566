package cold_test

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func (b *bundle) dismiss(d ledger.Dismissal) (*ledger.Dismissed, error) {
	b.Helper()
	if d.Tenants == nil {
		d.Tenants = tenants{"*"}
	}
	if d.Actor == "" {
		d.Actor, d.Reason = "maria", "partner informed"
	}
	return b.l.Dismiss(b.Context(), &d)
}

func raw(partition int32, offset int64) ledger.RecordAddress {
	return ledger.RecordAddress{Topic: "raw-1", Partition: partition, Offset: offset, Text: "as written"}
}

// What waits is closed with one row of who and why; asked again the answer is the
// same; a dry run, another tenant and what does not wait change nothing.
func TestDismiss(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	s.run(rec{offset: 0, scope: "acme:as2", key: "k", payload: "a"}, rec{offset: 1, scope: "acme:as2", key: "k", payload: "b"},
		rec{offset: 2, scope: "acme:as2", key: "k", payload: "a"}, rec{offset: 3, scope: "beta:as2", reason: "key.not_found"},
		rec{offset: 4, scope: ledger.UnreadableScope, reason: "scope.malformed"})

	none := func(d ledger.Dismissal) {
		t.Helper()
		_, err := b.dismiss(d)
		require.ErrorIs(t, err, ledger.ErrNotFound)
	}
	none(ledger.Dismissal{Address: raw(0, 0)}) // NEW
	none(ledger.Dismissal{Address: raw(0, 2)}) // SEEN
	none(ledger.Dismissal{Address: raw(0, 99)})
	none(ledger.Dismissal{Address: raw(1, 1)})
	none(ledger.Dismissal{Address: ledger.RecordAddress{Topic: "elsewhere", Offset: 1, Text: "x"}})
	none(ledger.Dismissal{Address: raw(0, 1), Tenants: tenants{"beta"}})
	none(ledger.Dismissal{Address: raw(0, 3), Tenants: tenants{"acme"}})
	none(ledger.Dismissal{Address: raw(0, 4), Tenants: tenants{"acme", "beta"}})
	for _, d := range []ledger.Dismissal{
		{Address: raw(0, 1), Actor: "maria"}, {Address: raw(0, -1)}, {Address: ledger.RecordAddress{Topic: "a\x00b"}},
	} {
		_, err := b.dismiss(d)
		require.ErrorIs(t, err, ledger.ErrQuery)
	}

	dry, err := b.dismiss(ledger.Dismissal{Address: raw(0, 1), DryRun: true, Tenants: tenants{"acme"}})
	require.NoError(t, err)
	require.Equal(t, ledger.Dismissed{State: ledger.ActOpen, What: ledger.WhatDrift, Scope: "acme:as2", Key: "k"}, *dry)
	require.Equal(t, "3 0", b.one(`select (select count(*) from dedup_sighting where state = 'open') || ' ' || (select count(*) from dedup_action)`))

	first, err := b.dismiss(ledger.Dismissal{Address: raw(0, 1), Tenants: tenants{"acme"}})
	require.NoError(t, err)
	require.Equal(t, ledger.Dismissed{State: ledger.ActDismissed, Action: 1, What: ledger.WhatDrift, Scope: "acme:as2", Key: "k"}, *first)
	for _, d := range []ledger.Dismissal{{Address: raw(0, 1)}, {Address: raw(0, 1), Actor: "jo", Reason: "other"}, {Address: raw(0, 1), DryRun: true}} {
		again, err := b.dismiss(d)
		require.NoError(t, err)
		require.Equal(t, first, again)
	}
	require.Equal(t, `maria dismiss acme:as2 k as written partner informed drift`,
		b.one(`select concat_ws(' ', actor, kind, scope, key, place, reason, detail->>'what') from dedup_action`))

	dead, err := b.dismiss(ledger.Dismissal{Address: raw(0, 3), Tenants: tenants{"beta"}})
	require.NoError(t, err)
	require.Equal(t, ledger.Dismissed{State: ledger.ActDismissed, Action: 2, What: ledger.WhatDeadLetter, Scope: "beta:as2"}, *dead)
	unreadable, err := b.dismiss(ledger.Dismissal{Address: raw(0, 4)})
	require.NoError(t, err)
	require.Equal(t, ledger.UnreadableScope, unreadable.Scope)

	b.exec(`update dedup_sighting set state = 'released' where origin_offset = 1`)
	other, err := b.dismiss(ledger.Dismissal{Address: raw(0, 1)})
	require.NoError(t, err)
	require.Equal(t, ledger.ActReleased, other.State)

	list, err := b.l.RecordEvents(t.Context(), &ledger.RecordEventsQuery{Tenants: tenants{"beta"}})
	require.NoError(t, err)
	require.Equal(t, []any{"dismissed", int64(2)}, []any{list.Items[0].State, list.Items[0].Action})
}

// Many at once make one act, and all are told its id.
func TestDismissAtOnce(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	s.run(rec{offset: 0, key: "k", payload: "a"}, rec{offset: 1, key: "k", payload: "b"})
	answers := make([]*ledger.Dismissed, 8)
	errs := make([]error, len(answers))
	var wg sync.WaitGroup
	for i := range answers {
		wg.Go(func() { answers[i], errs[i] = b.dismiss(ledger.Dismissal{Address: raw(0, 1)}) })
	}
	wg.Wait()
	for i := range answers {
		require.NoError(t, errs[i])
		require.Equal(t, answers[0], answers[i])
	}
	require.Equal(t, "1", b.one(`select count(*) from dedup_action`))
}

// gaps are those of all pages, as text.
func (b *bundle) gaps(q ledger.GapsQuery) (all []string) {
	b.Helper()
	q.Tenants = tenants{"*"}
	for {
		a, err := b.l.Gaps(b.Context(), &q)
		require.NoError(b, err)
		for i := range a.Items {
			g := &a.Items[i]
			text := fmt.Sprintf("%s %d..%d %s", g.Topic, g.From.Offset, g.To.Offset, g.Kind)
			if !g.Open() {
				text += " known"
			}
			if g.Action != 0 {
				text += fmt.Sprintf(" by %d", g.Action)
			}
			all = append(all, text)
		}
		if q.Cursor = a.Next; q.Cursor == "" {
			return all
		}
	}
}

// A gap is named by a place in it, by whoever may see all tenants; a sighting there
// comes first, so that closing it acknowledges no loss of records beside it.
func TestDismissGap(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	s.run(rec{offset: 0, key: "k", payload: "a"}, rec{offset: 1, key: "k", payload: "b"})
	b.exec(`insert into dedup_gap (found_at, topic_id, partition, from_epoch, from_offset, to_epoch, to_offset, kind)
		select now(), topic_id, partition, 0, x.f, 0, x.t, x.kind from dedup_position, (values (1, 100, 'log_start'), (200, 300, 'skip')) x(f, t, kind)`)
	_, err := b.dismiss(ledger.Dismissal{Address: raw(0, 50), Tenants: tenants{"t1"}})
	require.ErrorIs(t, err, ledger.ErrNotFound)
	for _, offset := range []int64{100, 250} {
		_, err = b.dismiss(ledger.Dismissal{Address: raw(0, offset)})
		require.ErrorIs(t, err, ledger.ErrNotFound, "behind it; one that a command has made")
	}
	drift, err := b.dismiss(ledger.Dismissal{Address: raw(0, 1)})
	require.NoError(t, err)
	require.Equal(t, ledger.WhatDrift, drift.What)
	open, err := b.l.OpenGaps(t.Context())
	require.NoError(t, err)
	require.Equal(t, map[string]int64{"raw-1": 99}, open)
	require.Equal(t, []string{"raw-1 1..100 log_start"}, b.gaps(ledger.GapsQuery{Open: true}))
	require.Equal(t, []string{"raw-1 200..300 skip known", "raw-1 1..100 log_start"}, b.gaps(ledger.GapsQuery{Limit: 1}))
	require.Empty(t, b.gaps(ledger.GapsQuery{Until: time.Now().Add(-time.Hour)}))
	_, err = b.l.Gaps(t.Context(), &ledger.GapsQuery{Tenants: tenants{"t1"}})
	require.ErrorIs(t, err, ledger.ErrForbidden)
	gap, err := b.dismiss(ledger.Dismissal{Address: raw(0, 50)})
	require.NoError(t, err)
	require.Empty(t, b.gaps(ledger.GapsQuery{Open: true}))
	require.Equal(t, []string{"raw-1 200..300 skip known", "raw-1 1..100 log_start known by 2"}, b.gaps(ledger.GapsQuery{}))
	require.Equal(t, ledger.Dismissed{State: ledger.ActDismissed, Action: 2, What: ledger.WhatGap}, *gap)
	again, err := b.dismiss(ledger.Dismissal{Address: raw(0, 99), DryRun: true})
	require.NoError(t, err)
	require.Equal(t, gap, again)
	require.Equal(t, "gap 1 100", b.one(`select concat_ws(' ', detail->>'what', detail->>'from', detail->>'to') from dedup_action where id = 2`))
	open, err = b.l.OpenGaps(t.Context())
	require.NoError(t, err)
	require.Equal(t, map[string]int64{"raw-1": 0}, open)
}

// A drift of an API call has no place in a topic: it is named by its client and
// attempt. A name that two topics have had is refused where both have something
// there, and the topic's id tells them apart.
func TestDismissPlaces(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s, other := b.session(1, 0), b.session(2, 0)
	for _, each := range []*session{s, other} {
		each.run(rec{offset: 0, key: "k" + each.key.Topic, payload: "a"}, rec{offset: 1, key: "k" + each.key.Topic, payload: "b"})
	}
	b.exec(`update dedup_position set topic = 'raw-1'`)
	two, err := b.dismiss(ledger.Dismissal{Address: raw(0, 1)})
	require.NoError(t, err)
	require.Equal(t, []any{ledger.ActAmbiguous, int64(0)}, []any{two.State, two.Action})
	byID := raw(0, 1)
	byID.Topic = other.key.Partition.Topic.String()
	one, err := b.dismiss(ledger.Dismissal{Address: byID})
	require.NoError(t, err)
	require.Equal(t, []any{ledger.ActDismissed, "kraw-2"}, []any{one.State, one.Key})

	b.exec(`insert into dedup_sighting (seen_at, row_first_seen_at, origin_gate, scope, key, status, state, payload_sha256, flow, origin_client, origin_attempt)
		values (clock_timestamp(), clock_timestamp(), 2, 't1:as4', 'k', 'DRIFT', 'open', sha256('a'), 'as4', 'gateway', 'sqs/1')`)
	place := ledger.RecordAddress{Client: "gateway", Attempt: "sqs/1", Text: "api:gateway/sqs/1"}
	_, err = b.dismiss(ledger.Dismissal{Address: place, Tenants: tenants{"t2"}})
	require.ErrorIs(t, err, ledger.ErrNotFound)
	call, err := b.dismiss(ledger.Dismissal{Address: place, Tenants: tenants{"t1"}})
	require.NoError(t, err)
	require.Equal(t, ledger.Dismissed{State: ledger.ActDismissed, Action: 2, What: ledger.WhatDrift, Scope: "t1:as4", Key: "k"}, *call)
}
