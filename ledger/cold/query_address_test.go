package cold_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// toldAt is an answer in short.
func toldAt(a *ledger.At) (all []string) {
	for _, r := range a.Rows {
		all = append(all, fmt.Sprintf("row %s %s %s", r.Scope, r.Key, r.Topic))
	}
	for _, s := range a.Events {
		all = append(all, fmt.Sprintf("%s %s %s", s.Verdict, s.Scope, s.Key))
	}
	return all
}

func (b *bundle) at(place ledger.RecordAddress, who tenants, keys ...string) *ledger.At {
	b.Helper()
	q := ledger.AtQuery{Tenants: who, Address: place}
	for _, key := range keys {
		q.Keys = append(q.Keys, ledger.Key{Scope: "acme:as2", Key: key})
	}
	a, err := b.l.At(b.Context(), &q)
	require.NoError(b, err)
	return a
}

// TestAt: what a record came to is found by its place, with its keys and without, of
// every topic that had the name, and of the caller's tenants alone.
func TestAt(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s, other := b.session(1, 0), b.session(2, 0)
	s.run(rec{offset: 0, scope: "acme:as2", key: "k", aliases: []string{"a"}, payload: "a"}, rec{offset: 1, scope: "acme:as2", key: "k", payload: "a"},
		rec{offset: 2, scope: "acme:as2", key: "k", payload: "b"}, rec{offset: 3, scope: "acme:as2", reason: "key.not_found"},
		rec{offset: 4, scope: "beta:as2", key: "k", payload: "a"}, rec{offset: 5, scope: ledger.UnreadableScope, reason: "scope.malformed"})
	other.run(rec{offset: 0, scope: "acme:as2", key: "other", payload: "a"})

	all := tenants{"*"}
	for offset, want := range [][]string{
		{"row acme:as2 a raw-1", "row acme:as2 k raw-1"}, {"SEEN acme:as2 k"}, {"DRIFT acme:as2 k"}, {"INVALID acme:as2 "}, {"row beta:as2 k raw-1"}, {"INVALID ?:? "}, nil,
	} {
		place := raw(0, int64(offset))
		a := b.at(place, all)
		require.Equal(t, want, toldAt(a), "offset %d", offset)
		require.False(t, a.Unfinished)
		if reviewed := offset == 2 || offset == 3 || offset == 5; reviewed {
			require.Zero(t, a.Searched)
		} else {
			require.WithinDuration(t, time.Now().Add(-ledger.DefaultSince), a.Searched.Since, time.Hour)
		}
		if offset < 4 {
			a = b.at(place, tenants{"acme"}, "k", "a")
			require.Equal(t, want, toldAt(a), "by the keys, offset %d", offset)
			require.Zero(t, a.Searched)
			require.Equal(t, want, toldAt(b.at(place, tenants{"acme", "beta"})))
			require.Empty(t, toldAt(b.at(place, tenants{"beta"})))
		} else {
			require.Empty(t, toldAt(b.at(place, tenants{"acme"})), "another tenant's")
		}
	}
	require.Empty(t, toldAt(b.at(raw(0, 0), all, "k2")))
	require.Empty(t, toldAt(b.at(raw(1, 0), all)))
	require.Empty(t, toldAt(b.at(ledger.RecordAddress{Topic: "elsewhere"}, all)))

	b.exec(`update dedup_position set topic = 'raw-1'`)
	require.Equal(t, []string{"row acme:as2 a raw-1", "row acme:as2 k raw-1", "row acme:as2 other raw-1"}, toldAt(b.at(raw(0, 0), all)), "of both topics")
	byID := raw(0, 0)
	byID.Topic = other.key.Partition.Topic.String()
	require.Equal(t, []string{"row acme:as2 other raw-1"}, toldAt(b.at(byID, all)))

	for _, q := range []ledger.AtQuery{{Address: raw(0, -1)}, {}, {Address: ledger.RecordAddress{Client: "gw"}}, {Address: ledger.RecordAddress{Topic: "a\x00"}}} {
		q.Tenants = all
		_, err := b.l.At(t.Context(), &q)
		require.ErrorIs(t, err, ledger.ErrQuery)
	}
	_, err := b.l.At(t.Context(), &ledger.AtQuery{Tenants: tenants{"beta"}, Address: raw(0, 0), Keys: []ledger.Key{{Scope: "acme:as2", Key: "k"}}})
	require.ErrorIs(t, err, ledger.ErrForbidden)
	_, err = b.l.At(t.Context(), &ledger.AtQuery{Address: raw(0, 0)})
	require.ErrorIs(t, err, ledger.ErrForbidden, "nobody asks")
}

// TestAtOfCalls: a call has no place in a topic.
func TestAtOfCalls(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.exec(`insert into dedup_sighting (seen_at, row_first_seen_at, origin_gate, scope, key, status, state, payload_sha256, flow, origin_client, origin_attempt) values
		(clock_timestamp(), clock_timestamp(), 2, 't1:as4', 'k', 'DRIFT', 'open', sha256('a'), 'as4', 'gateway', 'sqs/1'),
		(clock_timestamp(), clock_timestamp(), 2, 't1:as4', 'k2', 'SEEN', null, sha256('a'), 'as4', 'gateway', 'sqs/1'),
		(clock_timestamp(), clock_timestamp(), 2, 't1:as4', 'k3', 'SEEN', null, sha256('a'), 'as4', 'gateway', 'sqs/2')`)
	place := ledger.RecordAddress{Client: "gateway", Attempt: "sqs/1"}
	require.Equal(t, []string{"DRIFT t1:as4 k"}, toldAt(b.at(place, tenants{"t1"})), "it waits for a person")
	b.exec(`delete from dedup_sighting where key = 'k'`)
	require.Equal(t, []string{"SEEN t1:as4 k2"}, toldAt(b.at(place, tenants{"t1"})))
	require.Empty(t, toldAt(b.at(place, tenants{"t2"})))
}

// TestPlansAt: DRIFT and INVALID are found by the index on places, in every month; with
// keys every look-up has an index; without, SEEN and rows are read from the
// months of the dates, and from no other.
func TestPlansAt(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for i := range 12 {
		b.exec(`select dedup_month(date_trunc('month', now(), 'UTC') + interval '14 days' - make_interval(months => $1))`, i)
	}
	s := b.session(1, 0)
	s.run(rec{offset: 0, scope: "acme:as2", key: "k", payload: "a"})
	now := time.Now().UTC()
	month := time.Date(now.Year(), now.Month(), 1, 0, 0, 0, 0, time.UTC)
	reviews, keys, scans, err := b.l.ExplainAt(t.Context(), &ledger.AtQuery{
		Tenants: tenants{"acme"}, Address: raw(0, 0), Keys: []ledger.Key{{Scope: "acme:as2", Key: "k"}}, Since: month, Until: month.AddDate(0, 0, 27),
	})
	require.NoError(t, err)
	for _, plan := range []string{reviews, keys} {
		require.NotContains(t, plan, "Seq Scan on dedup_")
	}
	require.Regexp(t, `Index Scan using dedup_sighting_\d{4}_\d{2}_origin_topic_origin_partition_origin_idx`, reviews)
	require.Regexp(t, `Index Scan using dedup_sighting_\d{4}_\d{2}_(expr|origin)`, scans)
	require.NotRegexp(t, `Seq Scan on dedup_sighting`, scans)
	require.Equal(t, "dedup_ledger_"+month.Format("2006_01"), months(scans), scans)
}

// TestAtUnfinished: what the time did not suffice for is said, and what an index finds
// is told all the same.
func TestAtUnfinished(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	s.run(rec{offset: 0, scope: "acme:as2", key: "k", payload: "a"}, rec{offset: 1, scope: "acme:as2", key: "k", payload: "b"})
	lock, err := b.admin.Begin(t.Context())
	require.NoError(t, err)
	_, err = lock.Exec(t.Context(), "lock table dedup_ledger in access exclusive mode")
	require.NoError(t, err)
	require.Equal(t, []string{"DRIFT acme:as2 k"}, toldAt(b.at(raw(0, 1), tenants{"*"})))
	patient := b.l
	b.l = b.open(cold.Config{SearchTimeout: 10 * time.Second, LockTimeout: 20 * time.Second})
	require.True(t, b.at(raw(0, 0), tenants{"*"}).Unfinished)
	b.l = patient
	require.NoError(t, lock.Rollback(t.Context()))
	require.False(t, b.at(raw(0, 0), tenants{"*"}).Unfinished)
}
