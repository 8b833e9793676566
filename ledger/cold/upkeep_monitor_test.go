package cold_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"dedupledger/integration/ledgerdb"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// now is PostgreSQL's.
func (b *bundle) now() (now time.Time) {
	b.Helper()
	require.NoError(b, b.admin.QueryRow(b.Context(), "select clock_timestamp()").Scan(&now))
	return now
}

// TestOneLooks: the lease is one process's until it ends or is given back, and the
// next one goes on where it was.
func TestOneLooks(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for _, l := range []*cold.Ledger{b.l, b.open(cold.Config{NoStatementCache: true})} {
		a, other := uuid.New(), uuid.New()
		seen, now, held, err := l.AcquireMonitorLease(t.Context(), a, time.Hour)
		require.NoError(t, err)
		require.True(t, held)
		require.WithinDuration(t, b.now(), now, time.Minute)
		seen.Watched = []ledger.Watched{{Scope: "t1:as2", Key: "k\n\"", First: now.Truncate(time.Microsecond), Marks: []ledger.Mark{{At: now, Count: 7}}}}
		seen.Storms = []string{"t1:as2"}
		require.NoError(t, l.SaveMonitorState(t.Context(), a, seen))

		_, _, held, err = l.AcquireMonitorLease(t.Context(), other, time.Hour)
		require.NoError(t, err)
		require.False(t, held, "another looks")
		require.NoError(t, l.SaveMonitorState(t.Context(), other, &ledger.LoopMonitorState{}), "changes nothing")
		require.NoError(t, l.ReleaseMonitorLease(t.Context(), other))
		again, _, held, err := l.AcquireMonitorLease(t.Context(), a, 0)
		require.NoError(t, err)
		require.True(t, held)
		require.Equal(t, seen, again)

		again, _, held, err = l.AcquireMonitorLease(t.Context(), other, time.Hour)
		require.NoError(t, err)
		require.True(t, held, "the lease has ended")
		require.Equal(t, seen, again)
		b.exec(`update dedup_watch set seen = '{"watched": 7}'`)
		require.NoError(t, l.ReleaseMonitorLease(t.Context(), other))
		again, _, held, err = l.AcquireMonitorLease(t.Context(), a, time.Hour)
		require.NoError(t, err)
		require.True(t, held, "it was given back")
		require.Equal(t, &ledger.LoopMonitorState{}, again, "what cannot be read begins anew")
		require.NoError(t, l.ReleaseMonitorLease(t.Context(), a))
	}
}

// TestResent: what came again within the hour, however it is counted.
func TestResent(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.l = b.open(cold.Config{KeepPerKey: 5})
	s := b.session(1, 0)
	var records []rec
	for i := range int64(24) {
		records = append(records, rec{offset: i, key: "loop", payload: "a"})
	}
	records = append(records, rec{offset: 24, key: "once", payload: "a"}, rec{offset: 25, key: "once", payload: "b"},
		rec{offset: 26, key: "old", payload: "a"}, rec{offset: 27, key: "old", payload: "a"}, rec{offset: 28, key: "", payload: "x"})
	s.run(records...)
	b.exec(`select dedup_month(now() - interval '1 day')`) // the rows may move into last month
	b.exec(ledgerdb.UnpackSQL)
	b.exec(`update dedup_sighting set seen_at = seen_at - interval '61 minutes' where key = 'old'`)
	now := b.now()

	seen, err := b.l.Resent(t.Context(), now, 20, nil)
	require.NoError(t, err)
	require.Len(t, seen, 1)
	r := seen[0]
	require.Equal(t, []any{"t1:as2", "loop", "as2", int64(5), int64(23)}, []any{r.Scope, r.Key, r.Flow, r.Events, r.Count})
	require.WithinDuration(t, now, r.First, time.Minute)
	require.WithinDuration(t, now, r.Last, time.Minute)
	require.False(t, r.Newest.Before(r.Oldest))
	loops, watch := ledger.JudgeLoops(now, 20, nil, seen)
	require.Len(t, loops, 1, "the row is of this hour, so all its repeats are")
	require.Equal(t, int64(23), loops[0].Duplicates)

	// Long after, when no sighting of the hour is left, the row still counts.
	b.exec(`update dedup_sighting set seen_at = seen_at - interval '70 minutes'`)
	seen, err = b.l.Resent(t.Context(), now, 20, append(watch, ledger.Watched{Scope: "t1:as2", Key: "gone", First: now}))
	require.NoError(t, err)
	require.Len(t, seen, 1, "a row that is gone is left out")
	require.Equal(t, int64(23), seen[0].Count)
	require.Zero(t, seen[0].Events)

	seen, err = b.l.Resent(t.Context(), now, 20, nil)
	require.NoError(t, err)
	require.Empty(t, seen)
}

// TestFlowHours: the hour slides over the two that are accounted, and the week
// before is the 7 days before these.
func TestFlowHours(t *testing.T) {
	t.Parallel()
	b := setup(t)
	now := time.Date(2026, 11, 30, 12, 15, 0, 0, time.UTC)
	account := func(scope string, hours int, status string, count int) {
		b.exec(`insert into dedup_hour (hour, count, bytes, scope, status) values ($1, $2, 0, $3, $4)`,
			now.Truncate(time.Hour).Add(-time.Duration(hours)*time.Hour), count, scope, status)
	}
	for _, scope := range []string{"a:as2", "c:as2"} {
		account(scope, 0, "SEEN", 50)
		account(scope, 0, "DRIFT", 10)
		account(scope, 0, "NEW", 140)
		account(scope, 0, "INVALID", 9999)
		account(scope, 1, "SEEN", 80)
		account(scope, 1, "NEW", 20)
		account(scope, 2, "SEEN", 3)
		account(scope, 168, "NEW", 997)
		account(scope, 169, "SEEN", 9999)
	}
	account("b:as2", 0, "SEEN", 99)
	account("b:as2", 0, "NEW", 1)
	account("?:?", 0, "INVALID", 9999)

	hours, err := b.l.FlowHours(t.Context(), now, 100)
	require.NoError(t, err)
	require.Equal(t, []ledger.FlowHours{
		{TenantFlow: "a:as2", Duplicates: 60 + 60, All: 200 + 75, EarlierDuplicates: 3, Were: 1000},
		{TenantFlow: "c:as2", Duplicates: 60 + 60, All: 200 + 75, EarlierDuplicates: 3, Were: 1000},
	}, hours)
}

// TestOpenItems counts by tenant and kind what has not been settled.
func TestOpenItems(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	s.run(rec{offset: 0, key: "k", payload: "a"}, rec{offset: 1, key: "k", payload: "b"}, rec{offset: 2, key: "k", payload: "c"},
		rec{offset: 3, key: "k", payload: "a"}, rec{offset: 4, key: "", payload: "x"})
	open, err := b.l.OpenItems(t.Context())
	require.NoError(t, err)
	require.Equal(t, []ledger.OpenItems{{Tenant: "t1", Kind: "drift", Count: 2}, {Tenant: "t1", Kind: "invalid", Count: 1}}, open)
	b.exec(`update dedup_sighting set state = 'dismissed' where status = 'DRIFT'`)
	open, err = b.l.OpenItems(t.Context())
	require.NoError(t, err)
	require.Equal(t, []ledger.OpenItems{{Tenant: "t1", Kind: "invalid", Count: 1}}, open)
}

// explain runs a question and tells how, where an index is taken if there is one: a
// month that has just begun is read faster without.
func (b *bundle) explain(sql string, args ...any) string {
	b.Helper()
	tx, err := b.admin.Begin(b.Context())
	require.NoError(b, err)
	defer func() { require.NoError(b, tx.Rollback(b.Context())) }()
	_, err = tx.Exec(b.Context(), "set local enable_seqscan = off")
	require.NoError(b, err)
	rows, err := tx.Query(b.Context(), "explain (analyze, costs off, timing off, summary off) "+sql, args...)
	require.NoError(b, err)
	defer rows.Close()
	var plan strings.Builder
	for rows.Next() {
		var line string
		require.NoError(b, rows.Scan(&line))
		plan.WriteString(line + "\n")
	}
	require.NoError(b, rows.Err())
	return plan.String()
}

// others are the months in a plan that lie outside of a time.
func (b *bundle) others(table, plan string, from, to time.Time) (found []string) {
	b.Helper()
	rows, err := b.admin.Query(b.Context(), `select inhrelid::regclass::text from pg_inherits where inhparent = $1::regclass`, table)
	require.NoError(b, err)
	defer rows.Close()
	for rows.Next() {
		var month string
		require.NoError(b, rows.Scan(&month))
		within := month == table+from.UTC().Format("_2006_01") || month == table+to.UTC().Format("_2006_01")
		if !within && strings.Contains(plan, fmt.Sprintf("on %s ", month)) {
			found = append(found, month)
		}
	}
	require.NoError(b, rows.Err())
	return found
}

func TestResentCountsAKeyAcrossItsRows(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	for i := range int64(3) { // each window has one duplicate
		b.exec(`update dedup_ledger set expires_at = clock_timestamp()`)
		require.Equal(t, []string{"NEW", "SEEN", "NEW", "SEEN"}, s.run(
			rec{offset: 4 * i, key: "k", payload: "a"}, rec{offset: 4*i + 1, key: "k", payload: "a"},
			rec{offset: 4*i + 2, scope: fmt.Sprintf("other%d:as2", i), key: "k", payload: "a"},
			rec{offset: 4*i + 3, scope: fmt.Sprintf("other%d:as2", i), key: "k", payload: "a"}))
	}
	seen, err := b.l.Resent(t.Context(), b.now(), 3, nil)
	require.NoError(t, err)
	require.Len(t, seen, 1)
	require.Equal(t, []any{"t1:as2", int64(3)}, []any{seen[0].Scope, seen[0].Events})
}
