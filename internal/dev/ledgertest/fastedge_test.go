package ledgertest_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// lone is a fast desk whose facts never reach Redis, as of a process that is killed
// behind its answer. Redis is empty.
func (s *stores) lone(t *testing.T) *desk {
	t.Helper()
	d := s.fastDesk(t, nil)
	require.NoError(t, d.tiers.Close(t.Context()))
	require.NoError(t, s.raw.FlushAll(t.Context()).Err())
	return d
}

// age takes so much off the life of every key in Redis.
func (s *stores) age(t *testing.T, by time.Duration) {
	t.Helper()
	const script = `for _, k in ipairs(redis.call('KEYS', '*')) do redis.call('PEXPIRE', k, redis.call('PTTL', k) - ARGV[1]) end return 0`
	require.NoError(t, s.raw.Eval(t.Context(), script, nil, by.Milliseconds()).Err())
}

func (d *desk) strict(key string) string {
	d.t.Helper()
	c := fastQuestion(key, "a", "")
	c.Fast = false
	return asks(d.t, d, c)
}

func (d *desk) withdrawFast(key, attempt string) error {
	_, err := d.Withdraw(d.t.Context(), ledger.Withdrawal{
		Key: ledger.Key{Scope: "t1:api", Key: key}, Client: "gw", Attempt: attempt, AllowedIngress: "api", Reserved: true,
	})
	return err
}

// A key that PostgreSQL gave is not free in Redis, also where its fact never comes.
func TestFastFactNeverComes(t *testing.T) {
	t.Parallel()
	s := openStores(t)
	d := s.lone(t)
	require.ErrorIs(t, d.withdrawFast("reserved before", "1"), ledger.ErrNotFound)
	require.Equal(t, "NEW 0", d.strict("reserved before"))
	require.Equal(t, "NEW 0", d.strict("k"))
	s.age(t, 30*time.Minute)
	require.Equal(t, "SEEN 1", d.fast("k", "a", ""))
	require.Equal(t, "SEEN 1", d.fast("reserved before", "a", ""))
}

// Around the end of a window PostgreSQL decides: Redis's end of it is not exact.
func TestFastWindowEnds(t *testing.T) {
	t.Parallel()
	s := openStores(t)
	d := s.fastDesk(t, nil)
	require.Equal(t, "NEW 0", d.strict("fact"))
	d.known("fact", 0)
	require.Equal(t, "NEW 0 hot", d.fast("claim", "a", ""))
	s.age(t, time.Hour)
	require.Equal(t, "SEEN 1", d.fast("fact", "a", "2"))
	require.Equal(t, "SEEN 1", d.fast("claim", "a", "2"))
}

// What has sent a call to PostgreSQL does not run out while that call is on its way.
func TestFastKeyRunsOutBehindABid(t *testing.T) {
	t.Parallel()
	s := openStores(t)
	d := s.lone(t)
	require.Equal(t, "NEW 0 hot", d.fast("k", "a", "1"))
	require.NoError(t, d.withdrawFast("k", "1"))
	for _, key := range s.raw.Keys(t.Context(), "*").Val() {
		require.NoError(t, s.raw.Expire(t.Context(), key, 20*time.Second).Err())
	}
	require.Equal(t, "NEW 0", d.strict("k"))
	s.age(t, 20*time.Second)
	require.Equal(t, "SEEN 1", d.fast("k", "a", ""))
}

// "No such row" would end the caller's tries; the row would come, and the next copy be SEEN.
func TestFastWithdrawnWithoutRedis(t *testing.T) {
	t.Parallel()
	s := openStores(t)
	d := s.fastDesk(t, nil)
	other := s.fastDesk(t, func(c *ledger.DrainConfig) { c.Queue = deaf{c.Queue, func() {}} })
	require.Equal(t, "NEW 0 hot", d.fast("k", "a", "1"))
	err := other.withdrawFast("k", "1")
	require.ErrorIs(t, err, ledger.ErrUnavailable)
	require.NotErrorIs(t, err, ledger.ErrNotFound)
	require.NoError(t, d.close())
	require.NoError(t, other.withdrawFast("k", "1"))
	require.Equal(t, "NEW 0", other.fast("k", "a", ""))
}
