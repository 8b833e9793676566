package hot

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"dedupledger/ledger"
)

func keysOf(facts ...ledger.CacheEntry) []ledger.Key {
	keys := make([]ledger.Key, len(facts))
	for i := range facts {
		keys[i] = ledger.Key{Scope: facts[i].Scope, Key: facts[i].Key}
	}
	return keys
}

// Facts are parallel to the keys; a tombstone, foreign values and no value are none.
func TestRecall(t *testing.T) {
	t.Parallel()
	addr := realRedis(t).Addr()
	h, raw := open(t, addr, nil), rawClient(t, addr)
	now := clock()
	facts := []ledger.CacheEntry{fact(now, "a", 1), fact(now, "none", 2), fact(now, "closed", 3), fact(now, "list", 4), fact(now, "text", 5), fact(now, "z", 6)}
	facts[0].RetryCount, facts[2].Closed = 7, true
	facts[5].Origin = ledger.Origin{Ingress: ledger.IngressAPI, Client: "gw", Attempt: "1"}
	remember(t, h, now, facts[0], facts[2], facts[5])
	require.NoError(t, raw.LPush(t.Context(), keyOf(h.base, facts[3].Scope, "list"), "x").Err())
	require.NoError(t, raw.Set(t.Context(), keyOf(h.base, facts[4].Scope, "text"), "x", time.Hour).Err())

	got, err := h.GetEntries(t.Context(), keysOf(facts...))
	require.NoError(t, err)
	require.Equal(t, []ledger.CacheEntry{stored(facts[0]), {}, {}, {}, {}, stored(facts[5])}, got)
	got, err = h.GetEntries(t.Context(), nil)
	require.NoError(t, err)
	require.Empty(t, got)
}

// A fact of an API call tells the dedup-id of its row, and what was read may be
// written again, with another count.
func TestRecalledIsRemembered(t *testing.T) {
	t.Parallel()
	h := open(t, realRedis(t).Addr(), nil)
	now := clock()
	f := fact(now, "k", 1)
	f.Origin = ledger.Origin{Ingress: ledger.IngressAPI, Client: "gw", Attempt: "1"}
	remember(t, h, now, f)
	got, err := h.GetEntries(t.Context(), keysOf(f))
	require.NoError(t, err)
	e := ledger.Entry{Scope: f.Scope, Key: f.Key, Origin: f.Origin}
	require.Equal(t, e.ID(uuid.MustParse(ledgerID)), got[0].ID)
	require.Equal(t, Short(f.Origin), got[0].Origin)

	got[0].RetryCount = 5
	remember(t, h, now, got[0])
	f.RetryCount = 5
	requireStored(t, h, f)
	f.Closed = true
	remember(t, h, now, f)
	remember(t, h, now, got[0]) // it gives way to the tombstone of its row
	requireStored(t, h, f)

	got[0].Origin.Attempt = "no hash"
	_, err = h.PutEntries(t.Context(), now, got)
	require.ErrorIs(t, err, errOrigin)
}

// A frozen Redis costs the timeout, and no more than five times; then the circuit is
// open, and nobody waits.
func TestRecallFromAFrozenRedis(t *testing.T) {
	t.Parallel()
	r := realRedis(t)
	h := open(t, r.Addr(), func(c *Config) { c.Timeout, c.Circuit = 50*time.Millisecond, Circuit{Open: time.Hour} })
	f := fact(clock(), "k", 1)
	requireWithin(t, "Redis answers", func() bool { return h.Check(t.Context()) == nil })
	require.NoError(t, r.Pause())
	for range 5 {
		_, err := h.GetEntries(t.Context(), keysOf(f))
		require.Error(t, err)
	}
	_, err := h.GetEntries(t.Context(), keysOf(f))
	require.ErrorIs(t, err, ErrCircuitOpen)
	require.NoError(t, r.Continue())
}

// slowConn delays each command.
type slowConn struct {
	net.Conn
	delay time.Duration
}

func (c slowConn) Write(p []byte) (int, error) {
	<-time.After(c.delay)
	return c.Conn.Write(p)
}

// Redis answers each request well within the timeout, but the last of a burst waits longer than that for a
// connection. If it failed, a short stall would send the cheapest requests to PostgreSQL, and keep them there.
func TestTheWaitForAConnectionIsNoTimeout(t *testing.T) {
	t.Parallel()
	const timeout, rounds = 2 * time.Second, 50
	addr, now := realRedis(t).Addr(), clock()
	h := open(t, addr, func(c *Config) {
		c.Timeout = timeout
		c.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, addr)
			return slowConn{conn, timeout / (rounds - 10)}, err
		}
	})
	h.queueWait = time.Hour
	f := fact(now, "k", 1)
	remember(t, h, now, f)

	var burst errgroup.Group
	for n := range rounds * poolSize {
		burst.Go(func() (err error) {
			if n%2 == 0 {
				_, err = h.GetEntries(t.Context(), keysOf(f))
			} else {
				_, _, err = h.GetAttempt(t.Context(), now, 100, 0, &ledger.Request{Keys: keysOf(f)})
			}
			return err
		})
	}
	require.NoError(t, burst.Wait())
}

// Requests do not queue without end behind a slow Redis, and their giving up says nothing about Redis.
func TestTheWaitForAConnectionEnds(t *testing.T) {
	t.Parallel()
	h := open(t, realRedis(t).Addr(), func(c *Config) { c.Circuit = Circuit{Errors: 1} })
	h.queueWait = time.Millisecond
	for range cap(h.requests) {
		_, err := h.enter(t.Context())
		require.NoError(t, err)
	}

	_, err := h.GetEntries(t.Context(), keysOf(fact(clock(), "k", 1)))
	require.ErrorIs(t, err, errBusy)
	require.False(t, h.CircuitOpen())
}

// A user without GET is refused, and that opens the circuit at once.
func TestRecallWithoutTheRight(t *testing.T) {
	t.Parallel()
	addr := realRedis(t).Addr()
	setUser(t, rawClient(t, addr), "dedup", "~dedup:*", "+evalsha", "+eval", "+set")
	h := open(t, addr, func(c *Config) { c.Username, c.Password = "dedup", password("secret") })
	_, err := h.GetEntries(t.Context(), keysOf(fact(clock(), "k", 1), fact(clock(), "n", 1)))
	require.True(t, redis.IsPermissionError(err), err)
	require.True(t, h.CircuitOpen())
}

// A login that is refused reaches no command, and is an error all the same.
func TestRecallRefusedAtTheDoor(t *testing.T) {
	t.Parallel()
	addr := realRedis(t).Addr()
	setUser(t, rawClient(t, addr), "dedup", Rules("dedup:", false)...)
	h := open(t, addr, func(c *Config) { c.Username, c.Password = "dedup", password("wrong") })
	_, err := h.GetEntries(t.Context(), keysOf(fact(clock(), "k", 1)))
	require.Error(t, err)
}
