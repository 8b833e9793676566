package cold_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/ledger/cold"
)

// remembered reads all live months, page by page.
func (b *bundle) remembered(scopes ...string) (keys []string, uncommitted int) {
	b.Helper()
	all, err := b.l.LiveMonths(b.Context(), scopes)
	require.NoError(b, err)
	for _, m := range all {
		for page := range m.To {
			r, err := b.l.CacheEntriesIn(b.Context(), ledger.PageRange{Month: m.Month, From: page, To: page + 1}, scopes)
			require.NoError(b, err)
			uncommitted += r.Uncommitted
			for i := range r.Entries {
				require.False(b, r.Entries[i].Inserted, "it could meet a witness")
				keys = append(keys, r.Entries[i].Key)
			}
		}
	}
	return keys, uncommitted
}

// Live rows become facts. Nothing is told of a row that
// is over or closed, or that may still be closed without a tombstone.
func TestFactsIn(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	s.run(rec{offset: 0, key: "old", window: 400 * 24 * time.Hour}, rec{offset: 1, key: "orphan"}, rec{offset: 2, key: "rejected"},
		rec{offset: 3, key: "expired"}, rec{offset: 4, key: "primary", aliases: []string{"alias"}})
	s.w = ledger.Position{Offset: 5}
	s.run(rec{offset: 5, key: "pending"})
	b.older("399 days", "now() + interval '1 day'", "key = 'old'")
	b.older("2 hours", "now() - interval '1 hour'", "key = 'expired'")
	b.exec(`update dedup_ledger set closed_at = now(), closed_by = 'output.rejected' where key = 'rejected'`)
	b.exec(`insert into dedup_gap (found_at, topic_id, partition, from_epoch, from_offset, to_epoch, to_offset, kind)
		select now(), topic_id, partition, 0, 1, 0, 2, 'skip' from dedup_position`)
	calls, called := []ask{{key: "withdrawn", attempt: "w"}}, []string{}
	for i := range 200 { // several pages
		key := fmt.Sprint("k", i)
		calls, called = append(calls, ask{key: key, attempt: key}), append(called, key)
	}
	b.asked(calls...)
	_, err := b.l.Withdraw(t.Context(), ledger.Withdrawal{Key: ledger.Key{Scope: "t1:api", Key: "withdrawn"}, Client: "gw", Attempt: "w"})
	require.NoError(t, err)

	for _, pooled := range []bool{false, true} {
		b.l = b.open(cold.Config{NoStatementCache: pooled, SearchURL: "postgres://replica@127.0.0.1:1/never"})
		keys, uncommitted := b.remembered()
		require.ElementsMatch(t, append([]string{"old", "primary", "alias"}, called...), keys)
		require.Equal(t, 2, uncommitted)
		keys, _ = b.remembered("t1:api")
		require.ElementsMatch(t, called, keys)
	}
}

// A stretch costs its own pages, also beside a prefix index, and a month that no window
// reaches is not read.
func TestAStretchReadsOnlyItsPages(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.asked(ask{key: "k", attempt: "a"})
	b.closedMonth("2001-01")
	b.ensure(cold.Upkeep{IndexAll: true})
	all, err := b.l.LiveMonths(t.Context(), nil)
	require.NoError(t, err)
	require.NotEmpty(t, all)
	for _, m := range all {
		require.NotEqual(t, 2001, m.Month.UTC().Year())
		plan, err := b.l.ExplainStretch(t.Context(), ledger.PageRange{Month: m.Month, To: 64}, []string{"t1:api"})
		require.NoError(t, err)
		require.Contains(t, plan, "Tid Range Scan")
		require.Equal(t, m.Month.UTC().Format("dedup_ledger_2006_01"), months(plan))
	}
}
