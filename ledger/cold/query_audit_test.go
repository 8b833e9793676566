package cold_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// Another tenant's scope is refused before any look-up, and without a scope the
// caller's own tenants are all that is seen.
func TestNothingLeaks(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	s.run(rec{offset: 0, scope: "acme:as2", key: "k", payload: "a"}, rec{offset: 1, scope: "acme-b:as2", key: "k", payload: "a"},
		rec{offset: 2, scope: "beta:as2", key: "k", payload: "a"}, rec{offset: 3, scope: ledger.UnreadableScope, reason: "scope.malformed"},
		rec{offset: 4, scope: "acme:as2", key: "k", payload: "x"}, rec{offset: 5, scope: "acme-b:as2", key: "k", payload: "x"},
		rec{offset: 6, scope: "beta:as2", key: "k", payload: "x"}, rec{offset: 7, scope: "beta:sftp", reason: "key.not_found"})
	for _, scope := range []string{"acme:as2", "acme-b:as2", "beta:as2"} {
		b.exec(`insert into dedup_action (actor, kind, scope, key, reason) values ('maria', 'dismiss', $1, 'k', 'why')`, scope)
	}
	b.exec(`insert into dedup_action (actor, kind, place, reason) values ('maria', 'skip', 'raw-1/0', 'why')`)
	for name, c := range map[string]struct {
		who tenants
		see string
	}{
		"one":     {tenants{"acme"}, "[acme:as2]"},
		"another": {tenants{"beta"}, "[beta:as2 beta:sftp]"},
		"two":     {tenants{"acme", "beta"}, "[acme:as2 beta:as2 beta:sftp]"},
		"all":     {tenants{"*"}, "[?:? acme-b:as2 acme:as2 beta:as2 beta:sftp]"},
		"none":    {tenants{"unheard-of"}, "[]"},
		"nobody":  {nil, "[]"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			require.Equal(t, c.see, fmt.Sprint(b.seenBy(t, c.who)))
		})
	}
	for _, scope := range []string{"beta:as2", "acme-b:as2", ledger.UnreadableScope, "acme", ""} {
		if scope != "acme" && scope != "" {
			_, err := b.l.Registrations(t.Context(), &ledger.RegistrationsQuery{Tenants: tenants{"acme"}, Scope: scope, Key: "k"})
			require.ErrorIs(t, err, ledger.ErrForbidden)
			_, err = b.l.History(t.Context(), &ledger.HistoryQuery{Tenants: tenants{"acme"}, Scope: scope, Key: "k"})
			require.ErrorIs(t, err, ledger.ErrForbidden)
		}
		_, err := b.l.Registrations(t.Context(), &ledger.RegistrationsQuery{Scope: scope, Key: "k"})
		require.ErrorIs(t, err, ledger.ErrForbidden, "nobody asks")
	}
	_, err := b.l.Action(t.Context(), tenants{"acme"}, 3)
	require.ErrorIs(t, err, ledger.ErrNotFound)
	_, err = b.l.Action(t.Context(), tenants{"acme"}, 4)
	require.ErrorIs(t, err, ledger.ErrNotFound, "it may concern several tenants")
	act, err := b.l.Action(t.Context(), tenants{"acme"}, 1)
	require.NoError(t, err)
	require.Equal(t, []string{"maria", "dismiss", "acme:as2", "k", "why"}, []string{act.Actor, act.Kind, act.Scope, act.Key, act.Reason})
}

// seenBy are all scopes that any list shows.
func (b *bundle) seenBy(t *testing.T, who tenants) []string {
	t.Helper()
	all := map[string]bool{}
	add := func(scope string) { all[scope] = true }
	var asked ledger.Tenants = who
	refused := func(err error) bool {
		if who == nil {
			require.ErrorIs(t, err, ledger.ErrForbidden)
			return true
		}
		require.NoError(t, err)
		return false
	}
	if who == nil {
		asked = nil
	}
	for _, q := range []ledger.RegistrationsQuery{{Key: "k"}, {Prefix: "k"}, {PayloadSHA256: sha("a")}} {
		q.Tenants = asked
		a, err := b.l.Registrations(t.Context(), &q)
		if !refused(err) {
			for _, r := range a.Items {
				add(r.Scope)
			}
		}
	}
	for _, state := range []string{"", "open"} {
		a, err := b.l.RecordEvents(t.Context(), &ledger.RecordEventsQuery{Tenants: asked, State: state})
		if !refused(err) {
			for _, s := range a.Items {
				add(s.Scope)
			}
		}
	}
	loops, err := b.l.Loops(t.Context(), &ledger.LoopsQuery{Tenants: asked, MinDuplicates: 1})
	if !refused(err) {
		for _, s := range loops.Items {
			add(s.Scope)
		}
	}
	hours, err := b.l.Hours(t.Context(), &ledger.HoursQuery{Tenants: asked})
	if !refused(err) {
		for _, h := range hours.Items {
			add(h.Scope)
		}
	}
	acts, err := b.l.Actions(t.Context(), &ledger.ActionsQuery{Tenants: asked})
	if !refused(err) {
		for _, a := range acts.Items {
			require.True(t, a.Scope != "" || who.AllTenants())
			if a.Scope != "" {
				add(a.Scope)
			}
		}
	}
	scopes := []string{}
	for scope := range all {
		scopes = append(scopes, scope)
	}
	slices.Sort(scopes)
	return scopes
}

// The history of a key is all that happened to it, rows that are closed or over and
// repeats by an alias among it, in order of time, on pages of any size.
func TestHistory(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	s.run(rec{offset: 0, key: "k", aliases: []string{"a"}, payload: "a"})
	b.exec(`update dedup_ledger set closed_at = clock_timestamp(), closed_by = 'orphan'`)
	s.run(rec{offset: 1, key: "k", aliases: []string{"a"}, payload: "a"})
	s.run(rec{offset: 2, key: "k", payload: "a"}, rec{offset: 3, key: "k", payload: "b"}, rec{offset: 4, key: "other", aliases: []string{"a"}, payload: "a"})
	b.exec(`insert into dedup_action (actor, kind, scope, key, reason) values ('maria', 'dismiss', 't1:as2', 'k', 'why')`)
	b.exec(`insert into dedup_action (actor, kind, scope, key, reason) values ('maria', 'dismiss', 't1:as2', 'other', 'why')`)
	b.older("70 days", "first_seen_at - interval '69 days'", "origin_offset = 0")

	want := []string{"row 0 orphan never", "row 1  pending", "SEEN 2", "DRIFT 3", "SEEN 4 other", "act maria"}
	for _, limit := range []int{1, 2, 4, 500} {
		q := ledger.HistoryQuery{Tenants: tenants{"t1"}, Scope: "t1:as2", Key: "k", Limit: limit}
		var got []string
		for {
			a, err := b.l.History(t.Context(), &q)
			require.NoError(t, err)
			for _, e := range a.Events {
				got = append(got, toldEvent(e))
			}
			if q.Cursor = a.Next; a.Next == "" {
				break
			}
			b.exec(`insert into dedup_sighting (seen_at, origin_gate, scope, key, status, payload_sha256, flow, origin_offset)
				values (clock_timestamp() + interval '1 day', 1, 't1:as2', 'k', 'SEEN', sha256('a'), 'as2', 99)`)
		}
		require.Equal(t, want, slices.DeleteFunc(got, func(e string) bool { return e == "SEEN 99" }), "pages of %d", limit)
		b.exec(`delete from dedup_sighting where origin_offset = 99`)
	}
	a, err := b.l.History(t.Context(), &ledger.HistoryQuery{Tenants: tenants{"t1"}, Scope: "t1:as2", Key: "a"})
	require.NoError(t, err)
	require.Len(t, a.Events, 2, "rows of an alias")
	require.Equal(t, "k", a.Events[0].Row.AliasOf)
	drift := ledger.RecordEvent{}
	a, err = b.l.History(t.Context(), &ledger.HistoryQuery{Tenants: tenants{"t1"}, Scope: "t1:as2", Key: "k"})
	require.NoError(t, err)
	for _, e := range a.Events {
		if e.Record != nil && e.Record.Verdict == ledger.Drift {
			drift = *e.Record
		}
	}
	require.Equal(t, []string{"open", "k", "raw-1", "gateway", "as2"}, []string{drift.State, drift.RowKey, drift.Topic, drift.SourceService, drift.Flow})
	require.Equal(t, *sha("b"), drift.PayloadSHA256)
	require.Equal(t, a.Events[1].At, drift.RowFirstSeenAt)
}

func toldEvent(e ledger.Event) string {
	switch {
	case e.Row != nil:
		return fmt.Sprintf("row %d %s %s", e.Row.Origin.Offset, e.Row.ClosedBy, e.Row.Forwarded)
	case e.Record != nil:
		text := fmt.Sprintf("%s %d", e.Record.Verdict, e.Record.Origin.Offset)
		if e.Record.Key != e.Record.RowKey && e.Record.RowKey != "" {
			text += " " + e.Record.Key
		}
		return text
	default:
		return "act " + e.Audit.Actor
	}
}

// What waits for a person is listed by verdict, state, reason, flow and time; pages
// neither skip nor repeat while sightings come.
func TestSightings(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	s.run(rec{offset: 0, key: "k", payload: "a"})
	var records []rec
	for i := range int64(12) {
		r := rec{offset: i + 1, key: "k", payload: "a"}
		switch i % 3 {
		case 1:
			r.payload = fmt.Sprint("b", i)
		case 2:
			r.key, r.reason, r.scope = "", "key.not_found", "t1:as4"
		}
		records = append(records, r)
	}
	s.run(records[:7]...)
	s.run(records[7:]...)
	next := int64(13)
	list := func(q ledger.RecordEventsQuery) (offsets []int64) {
		q.Limit = 3
		if q.Tenants == nil {
			q.Tenants = tenants{"t1"}
		}
		for {
			a, err := b.l.RecordEvents(t.Context(), &q)
			require.NoError(t, err)
			for _, item := range a.Items {
				if item.Origin.Offset < 13 {
					offsets = append(offsets, item.Origin.Offset)
				}
				require.Equal(t, "raw-1", item.Topic)
			}
			if q.Cursor = a.Next; a.Next == "" {
				return offsets
			}
			s.run(rec{offset: next, key: "k", payload: "z"})
			next++
		}
	}
	require.Equal(t, []int64{8, 10, 11, 9, 12, 1, 2, 4, 5, 7, 3, 6}, list(ledger.RecordEventsQuery{}), "by time, scope, origin")
	require.Equal(t, []int64{8, 10, 11, 9, 12, 1, 2, 4, 5, 7, 3, 6}, list(ledger.RecordEventsQuery{Tenants: tenants{"*"}}))
	require.Equal(t, []int64{8, 11, 2, 5}, list(ledger.RecordEventsQuery{Verdict: ledger.Drift}))
	require.Equal(t, []int64{8, 11, 9, 12, 2, 5, 3, 6}, list(ledger.RecordEventsQuery{State: "open"}))
	require.Equal(t, []int64{9, 12, 3, 6}, list(ledger.RecordEventsQuery{State: "open", Verdict: ledger.Invalid, Tenants: tenants{"*"}}))
	require.Equal(t, []int64{9, 12, 3, 6}, list(ledger.RecordEventsQuery{Flow: "as4"}))
	require.Equal(t, []int64{9, 12, 3, 6}, list(ledger.RecordEventsQuery{Scope: "t1:as4"}))
	require.Equal(t, []int64{9, 12, 3, 6}, list(ledger.RecordEventsQuery{Reason: "key.not_found", State: "open"}))
	require.Empty(t, list(ledger.RecordEventsQuery{State: "released"}))
	require.Empty(t, list(ledger.RecordEventsQuery{Until: time.Now().Add(-time.Hour)}))
	require.Empty(t, list(ledger.RecordEventsQuery{Tenants: tenants{"t2"}}))
}

// A key that comes again and again is listed with all of its repeats, though only
// some are kept one by one.
func TestLoops(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.l = b.open(cold.Config{KeepPerKey: 10})
	s := b.session(1, 0)
	offset := int64(0)
	repeat := func(scope, key string, n int) {
		for range n {
			s.run(rec{offset: offset, scope: scope, key: key, payload: "a"})
			offset++
		}
	}
	repeat("t1:as2", "often", 26)
	repeat("t1:as2", "twice", 3)
	repeat("t2:as2", "often", 21)
	ask := func(q ledger.LoopsQuery) (all []string) {
		q.Limit = 1
		for {
			a, err := b.l.Loops(t.Context(), &q)
			require.NoError(t, err)
			for _, l := range a.Items {
				all = append(all, fmt.Sprintf("%s %s %d", l.Scope, l.Key, l.Duplicates))
				require.True(t, l.Open)
				require.Equal(t, "gateway", l.SourceService)
				require.Equal(t, l.LastSeenAt.Sub(l.FirstSeenAt)/time.Duration(l.Duplicates), l.Interval())
			}
			if q.Cursor = a.Next; a.Next == "" {
				return all
			}
		}
	}
	require.Equal(t, []string{"t2:as2 often 20", "t1:as2 often 25"}, ask(ledger.LoopsQuery{Tenants: tenants{"*"}, MinDuplicates: 20}))
	require.Equal(t, []string{"t1:as2 often 25"}, ask(ledger.LoopsQuery{Tenants: tenants{"*"}, MinDuplicates: 21}))
	require.Equal(t, []string{"t1:as2 twice 2", "t1:as2 often 25"}, ask(ledger.LoopsQuery{Tenants: tenants{"t1"}, MinDuplicates: 2}))
	require.Equal(t, []string{"t1:as2 often 25"}, ask(ledger.LoopsQuery{Tenants: tenants{"*"}, MinDuplicates: 2, Largest: true}), "although it is the oldest")
	require.Empty(t, ask(ledger.LoopsQuery{Tenants: tenants{"t1"}, MinDuplicates: math.MaxInt64}))
	_, err := b.l.Loops(t.Context(), &ledger.LoopsQuery{Tenants: tenants{"t1"}})
	require.ErrorIs(t, err, ledger.ErrQuery)
	require.Empty(t, ask(ledger.LoopsQuery{Tenants: tenants{"*"}, Flow: "other", MinDuplicates: 20}))

	t.Log("a loop whose stored duplicates are all older than the range")
	before, err := b.l.Loops(t.Context(), &ledger.LoopsQuery{Tenants: tenants{"t2"}, MinDuplicates: 20})
	require.NoError(t, err)
	repeat("t1:as2", "often", 1)
	b.exec(`update dedup_watch set seen = jsonb_build_object('watched', (
		select jsonb_agg(jsonb_build_object('scope', scope, 'key', key, 'flow', flow, 'first', first_seen_at)) from dedup_ledger))`)
	since := ledger.Span{Since: before.Items[0].LastSeenAt.Add(time.Microsecond)}
	for tenant, want := range map[string]int{"t1": 1, "t2": 0} {
		running, err := b.l.Loops(t.Context(), &ledger.LoopsQuery{Tenants: tenants{tenant}, Flow: "as2", Span: since, MinDuplicates: 20})
		require.NoError(t, err)
		require.Len(t, running.Items, want, tenant)
		for _, l := range running.Items {
			require.Equal(t, "gateway", l.SourceService)
		}
	}
}

// The accounts close, by hour, day and month, also beyond 32 bits.
func TestHours(t *testing.T) {
	t.Parallel()
	b := setup(t)
	big := int64(math.MaxInt32) * 1000
	b.exec(`insert into dedup_hour (scope, hour, status, count, bytes)
		select s, h, v, 1 + $1::bigint, 10 from unnest(array['acme:as2', 'acme:as4', 'beta:as2', '?:?']) s, unnest(array['NEW', 'SEEN', 'DRIFT', 'INVALID']) v,
		generate_series('2026-01-30 22:00:00+00'::timestamptz, '2026-02-01 01:00:00+00', interval '1 hour') h`, big)
	b.exec(`insert into dedup_hour (scope, hour, status, count, bytes) values ('acme:sftp', '2026-01-31 00:00:00+00', 'NEW', 0, 0)`)
	ask := func(q ledger.HoursQuery) (all []string) {
		q.Limit = 3
		for {
			a, err := b.l.Hours(t.Context(), &q)
			require.NoError(t, err)
			for i := range a.Items {
				h := &a.Items[i]
				n := h.In().Bytes / 40 // hours in the account
				require.Equal(t, ledger.Tally{Count: n * (big + 1), Bytes: n * 10}, h.Drift)
				require.Equal(t, 4*n*(big+1), h.In().Count)
				all = append(all, fmt.Sprintf("%s %s %d", h.At.Format("2006-01-02T15"), h.Scope, n))
			}
			if q.Cursor = a.Next; a.Next == "" {
				return all
			}
		}
	}
	at := func(text string) time.Time {
		d, err := time.Parse(time.RFC3339, text)
		require.NoError(t, err)
		return d
	}
	span := ledger.Span{Since: at("2026-01-31T10:30:00Z"), Until: at("2026-02-01T00:30:00Z")}
	require.Equal(t, []string{
		"2026-01-31T00 acme:as2 24", "2026-01-31T00 acme:as4 24", "2026-02-01T00 acme:as2 2", "2026-02-01T00 acme:as4 2",
	}, ask(ledger.HoursQuery{Tenants: tenants{"acme"}, By: ledger.ByDay, Span: span}), "whole days")
	require.Equal(t, []string{"2026-01-01T00 acme:as2 26", "2026-02-01T00 acme:as2 2"},
		ask(ledger.HoursQuery{Tenants: tenants{"acme"}, Flow: "as2", By: ledger.ByMonth, Span: span}))
	require.Len(t, ask(ledger.HoursQuery{Tenants: tenants{"acme", "beta"}, Span: span}), 3*15)
	require.Len(t, ask(ledger.HoursQuery{Tenants: tenants{"*"}, Span: span}), 4*15)
	require.Contains(t, ask(ledger.HoursQuery{Tenants: tenants{"*"}, Span: span}), "2026-01-31T11 ?:? 1")
	_, err := b.l.Hours(t.Context(), &ledger.HoursQuery{Tenants: tenants{"*"}, By: "week"})
	require.ErrorIs(t, err, ledger.ErrQuery)
}

// What people did is listed from the last on.
func TestActions(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.exec(`insert into dedup_action (at, actor, kind, scope, key, place, reason, detail)
		select now() - make_interval(hours => 10 - i), case when i % 2 = 0 then 'maria' else 'jo' end, case when i % 3 = 0 then 'skip' else 'dismiss' end,
		'acme:as2', 'k', 'raw-1/0/' || i, 'why', '{"n": 1}' from generate_series(1, 9) i order by i`)
	ask := func(q ledger.ActionsQuery) string {
		q.Tenants, q.Limit = tenants{"acme"}, 2
		var all []string
		for {
			a, err := b.l.Actions(t.Context(), &q)
			require.NoError(t, err)
			for _, act := range a.Items {
				all = append(all, fmt.Sprint(act.ID))
				require.JSONEq(t, `{"n": 1}`, string(act.Detail))
				require.Equal(t, fmt.Sprintf("raw-1/0/%d", act.ID), act.Target)
			}
			if q.Cursor = a.Next; a.Next == "" {
				return strings.Join(all, " ")
			}
			b.exec(`insert into dedup_action (id, actor, kind, reason) overriding system value select max(id) + 100, 'x', 'y', 'z' from dedup_action`)
		}
	}
	require.Equal(t, "9 8 7 6 5 4 3 2 1", ask(ledger.ActionsQuery{}))
	require.Equal(t, "8 6 4 2", ask(ledger.ActionsQuery{Actor: "maria"}))
	require.Equal(t, "9 6 3", ask(ledger.ActionsQuery{Kind: "skip"}))
	require.Equal(t, "8 7 5 4 2 1", ask(ledger.ActionsQuery{Except: "skip"}))
	require.Equal(t, "8 7 5 4 2 1", ask(ledger.ActionsQuery{Except: "payload,skip"}))
	require.Equal(t, "9 8 7", ask(ledger.ActionsQuery{Since: time.Now().Add(-3*time.Hour - time.Minute)}))
}

func TestLoopIntervalAfterABacklog(t *testing.T) {
	t.Parallel()
	b := setup(t)
	records := make([]rec, 30)
	for i := range records {
		records[i] = rec{offset: int64(i), key: "k", payload: "a", time: time.Unix(int64(60*(i+1)), 0)}
	}
	b.session(1, 0).run(records...)
	loops, err := b.l.Loops(t.Context(), &ledger.LoopsQuery{Tenants: tenants{"*"}, MinDuplicates: 20})
	require.NoError(t, err)
	require.Equal(t, time.Minute, loops.Items[0].Interval())
}
