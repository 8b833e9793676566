package ledgertest_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// A retry is recognized and counted once, whichever process gets it and whatever Redis has lost.
func TestHotNamedDuplicates(t *testing.T) {
	t.Parallel()
	s := openStores(t)
	d, other := s.desk(t, nil), s.desk(t, nil)
	require.Equal(t, "NEW 0", d.ask("k", "a", "1"))
	require.Equal(t, "NEW 0", other.ask("single-key path", "a", "1"))
	d.known("k", 0)
	d.known("single-key path", 0)
	require.Equal(t, "SEEN 1 hot", d.ask("single-key path", "a", "2"))
	require.Equal(t, "SEEN 1 hot", d.ask("k", "a", "2"))
	require.Equal(t, "SEEN 2 hot", other.ask("k", "a", "3"))
	require.Equal(t, "SEEN 1 again", other.ask("k", "a", "2"), "its first try is not flushed yet")
	require.Equal(t, "SEEN 2 again", d.ask("k", "a", "3"))
	require.Equal(t, "NEW 0 again", d.ask("k", "a", "1"))
	require.Equal(t, "SEEN 3 hot", d.ask("k", "a", "4"))

	require.NoError(t, s.raw.Del(t.Context(), s.raw.Keys(t.Context(), "*+").Val()...).Err())
	require.Equal(t, "SEEN 3 again", d.ask("k", "a", "4"))
	require.Equal(t, "SEEN 4", d.ask("k", "a", "5"), "the list of attempts is incomplete")
	require.NoError(t, d.close())
	require.NoError(t, other.close())
	require.Equal(t, "4/0; 4; NEW 2, SEEN 5", d.books("k"))
}

func TestHotNamedBeyondKeptEvents(t *testing.T) {
	t.Parallel()
	s := openStores(t)
	d := s.desk(t, func(c *ledger.DuplicateBufferConfig) { c.Keep = 2 })
	require.Equal(t, "NEW 0", d.ask("k", "a", "first"))
	d.known("k", 0)
	for n := 1; n <= 5; n++ {
		require.Equal(t, fmt.Sprintf("SEEN %d hot", n), d.ask("k", "a", fmt.Sprint(n)))
	}
	require.Equal(t, "SEEN 2 again", d.ask("k", "a", "2"))
	require.NoError(t, d.close())
	require.Equal(t, "5/0; 2; NEW 1, SEEN 5", d.books("k"))
	list := s.raw.Keys(t.Context(), "*+").Val()[0]
	require.Len(t, s.raw.Get(t.Context(), list).Val(), 3*8)
	require.Positive(t, s.raw.PTTL(t.Context(), list).Val())
	require.NoError(t, d.hot.Evict(t.Context(), question("k", "", "").Keys))
	require.Empty(t, s.raw.Keys(t.Context(), "*").Val())
}

func TestHotLive(t *testing.T) {
	t.Parallel()
	s := openStores(t)
	d := s.desk(t, nil)
	var keys []ledger.LiveKey
	for _, key := range []string{"live", "withdrawn", "expired", "unknown"} {
		keys = append(keys, ledger.LiveKey{Key: question(key, "", "").Keys[0]})
	}
	keys = append(keys, ledger.LiveKey{Key: ledger.Key{Scope: "t2:api", Key: "live"}})
	short := question("expired", "a", "1")
	short.Keys[0].Window = time.Second // too short for the cache to answer
	a, err := d.RegisterRequests(t.Context(), []ledger.Request{question("live", "a", "1"), question("withdrawn", "a", "1"), short})
	require.NoError(t, err)
	require.NoError(t, d.tiers.Close(t.Context()))
	_, err = d.Withdraw(t.Context(), ledger.Withdrawal{Key: keys[1].Key, Client: "gw", Attempt: "1"})
	require.NoError(t, err)
	_, err = s.pool.Exec(t.Context(), `update dedup_ledger set expires_at = clock_timestamp() where key = 'expired'`)
	require.NoError(t, err)

	e := a.Results[0].Entry
	check := func(fresh, hot bool) {
		t.Helper()
		rows, err := d.Live(t.Context(), d.cold, keys, fresh)
		require.NoError(t, err)
		require.Equal(t, []ledger.LiveRow{{ID: e.ID(d.cold.ID()), FirstSeenAt: e.FirstSeenAt, ExpiresAt: e.ExpiresAt, Hot: hot}, {}, {}, {}, {}}, rows)
	}
	check(false, true)
	check(true, false)
	keys[0].Both = true
	check(false, false)
	keys[0].Both = false
	require.NoError(t, s.redis.Stop(t.Context()))
	check(false, false)
	require.NoError(t, d.close())
	require.Equal(t, "0/0; 0; NEW 3", d.books("live"))
}
