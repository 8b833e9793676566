package hot

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func bidFor(key, attempt string) ledger.Reservation {
	f := fact(clock(), key, 0)
	f.Origin = ledger.Origin{Ingress: ledger.IngressAPI, Client: "gw", Attempt: attempt}
	f.Inserted = false
	return ledger.Reservation{Row: ledger.Queued{CacheEntry: f, TenantFlow: "tenant42:rest"}}
}

func takeAll(t *testing.T, h *Hot) (rows []ledger.Queued, queued int64) {
	t.Helper()
	rows, queued, err := h.Take(t.Context(), ledger.MaxChunk)
	require.NoError(t, err)
	return rows, queued
}

// requireQueued sends so many rows through the queue, past a taker that dies.
func requireQueued(t *testing.T, h *Hot, n int) {
	t.Helper()
	bids, want, tickets := make([]ledger.Reservation, n), make([]ledger.Queued, n), make([]ledger.StreamEntryID, n)
	for i := range bids {
		bids[i] = bidFor(fmt.Sprintf("{queued}%d", i), "été/1")
	}
	for i, a := range h.Reserve(t.Context(), bids) {
		require.NoError(t, a.Err)
		want[i] = bids[i].Row
		want[i].StreamID = a.StreamID
		tickets[i] = a.StreamID
	}
	for _, turn := range []struct {
		abandoned time.Duration
		want      []ledger.Queued
	}{{time.Hour, want}, {time.Hour, nil}, {0, want}} {
		h.abandoned = turn.abandoned
		rows, queued := takeAll(t, h)
		require.ElementsMatch(t, turn.want, rows)
		require.EqualValues(t, n, queued)
	}
	require.NoError(t, h.Acknowledge(t.Context(), tickets))
	_, queued := takeAll(t, h)
	require.Zero(t, queued)
}

func TestQueue(t *testing.T) {
	t.Parallel()
	addr := realRedis(t).Addr()
	h, raw := open(t, addr, func(c *Config) { c.FastQueue = 100 }), rawClient(t, addr)
	requireQueued(t, h, 100)
	require.NoError(t, raw.FlushAll(t.Context()).Err())
	require.NoError(t, raw.ScriptFlush(t.Context()).Err())
	requireQueued(t, h, 3)

	require.NoError(t, raw.XAdd(t.Context(), &redis.XAddArgs{Stream: h.streams[0], Values: []string{"row", "no row"}}).Err())
	rows, _ := takeAll(t, h)
	require.Empty(t, rows)
	require.Zero(t, raw.XLen(t.Context(), h.streams[0]).Val(), "what is no row is dropped")
	require.Zero(t, raw.XPending(t.Context(), h.streams[0], "drain").Val().Count)
}

func TestQueueOfAFullRedis(t *testing.T) {
	t.Parallel()
	addr := realRedis(t).Addr()
	h := open(t, addr, func(c *Config) { c.FastQueue = 100 })
	require.NoError(t, h.Reserve(t.Context(), []ledger.Reservation{bidFor("k", "1")})[0].Err)
	require.NoError(t, rawClient(t, addr).ConfigSet(t.Context(), "maxmemory", "1").Err())
	require.ErrorContains(t, h.Reserve(t.Context(), []ledger.Reservation{bidFor("l", "1")})[0].Err, "OOM")
	rows, _ := takeAll(t, h)
	require.Len(t, rows, 1)
	require.NoError(t, h.Acknowledge(t.Context(), []ledger.StreamEntryID{rows[0].StreamID}))
}

func TestBid(t *testing.T) {
	t.Parallel()
	addr := realRedis(t).Addr()
	h, raw := open(t, addr, func(c *Config) { c.FastQueue, c.TTLCap = 1, time.Minute }), rawClient(t, addr)
	first, strict := bidFor("k", "1"), bidFor("strict", "1")
	strict.Strict = true
	awards := h.Reserve(t.Context(), []ledger.Reservation{strict, bidFor("strict", "2"), first, bidFor("k", "1"), bidFor("k", "2"), bidFor("full", "1"), bidFor("full", "2")})
	require.NotEmpty(t, awards[2].StreamID.ID)
	held := stored(first.Row.CacheEntry)
	require.Equal(t, []ledger.ReservationResult{
		{}, {}, {StreamID: awards[2].StreamID}, {Entry: held, Queued: &first.Row, Own: true}, {Entry: held, Queued: &first.Row}, {Full: true}, {},
	}, awards)
	for _, key := range raw.Keys(t.Context(), "*").Val() {
		require.Positive(t, raw.PTTL(t.Context(), key).Val(), "every key has a TTL: %s", key)
	}

	remember(t, h, clock(), first.Row.CacheEntry)
	require.Equal(t, ledger.ReservationResult{Entry: held}, h.Reserve(t.Context(), []ledger.Reservation{bidFor("k", "2")})[0], "the fact has replaced the claim")
	require.Greater(t, raw.PTTL(t.Context(), h.key(held.Scope, "k")).Val(), time.Minute+linger, "and outlives ttl_cap")
}

// With the rules of the documentation the queue works, and each of them is missed by name.
func TestLeastRightsOfFast(t *testing.T) {
	t.Parallel()
	addr, all := realRedis(t).Addr(), strings.Fields(FastRules)
	for i, without := range append([]string{""}, all...) {
		user, prefix := fmt.Sprint("user", i), fmt.Sprint("dedup", i, ":")
		rules := slices.DeleteFunc(slices.Clone(all), func(r string) bool { return r == without })
		setUser(t, rawClient(t, addr), user, append(Rules(prefix, false), rules...)...)
		h := open(t, addr, func(c *Config) { c.Username, c.Password, c.Prefix, c.FastQueue = user, password("secret"), prefix, 1 })
		a := h.Reserve(t.Context(), []ledger.Reservation{bidFor("k", "1")})[0]
		_, _, err := h.Take(t.Context(), 1)
		if err = cmp.Or(a.Err, err, h.Acknowledge(t.Context(), []ledger.StreamEntryID{a.StreamID})); without == "" {
			require.NoError(t, err)
			continue
		}
		command, _, _ := strings.Cut(without[1:], "|")
		require.True(t, redis.IsPermissionError(err), "%s: %v", without, err)
		require.ErrorContains(t, err, strings.ToUpper(command))
	}
	page, err := os.ReadFile("../../docs/operator/permissions.md")
	require.NoError(t, err)
	require.Contains(t, string(page), "\nACL SETUSER filter "+FastRules+"\n")
}
