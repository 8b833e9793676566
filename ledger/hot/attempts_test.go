package hot

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// apiFact is a row that attempt 1 has made.
func apiFact(now ledger.Clock, key string) ledger.CacheEntry {
	f := fact(now, key, 0)
	f.Origin = ledger.Origin{Ingress: ledger.IngressAPI, Client: "gw", Attempt: "1"}
	f.Sole = true
	return f
}

func copyOf(f ledger.CacheEntry, attempt string) *ledger.Request {
	return &ledger.Request{
		Named:  true,
		Origin: ledger.Origin{Ingress: ledger.IngressAPI, Client: "gw", Attempt: attempt},
		Keys:   keysOf(f), PayloadSHA256: f.PayloadSHA256,
	}
}

// recallAttempt requires the entry, and returns the ordinal in a list of at most three.
func recallAttempt(t *testing.T, h *Hot, now ledger.Clock, f ledger.CacheEntry, attempt string) int64 {
	t.Helper()
	got, ordinal, err := h.GetAttempt(t.Context(), now, 3, 0, copyOf(f, attempt))
	require.NoError(t, err)
	require.Equal(t, stored(f), got)
	return ordinal
}

func TestRecallAttemptSharesTheListOfAddAttempts(t *testing.T) {
	t.Parallel()
	addr := realRedis(t).Addr()
	raw := rawClient(t, addr)
	setUser(t, raw, "dedup", Rules("dedup:", false)...)
	h := open(t, addr, func(c *Config) { c.Username, c.Password, c.TTLCap = "dedup", password("secret"), 2*time.Hour })
	now := clock()
	f, long := apiFact(now, "k"), apiFact(now, "long")
	long.ExpiresAt = now.Postgres.Add(400 * 24 * time.Hour)
	remember(t, h, now, f, long)

	require.EqualValues(t, 1, recallAttempt(t, h, now, f, "2"))
	require.EqualValues(t, -1, recallAttempt(t, h, now, f, "2"), "a repeated script lists nothing")
	both := []ledger.NamedDuplicate{{Entry: &f, Origin: copyOf(f, "2").Origin}, {Entry: &f, Origin: copyOf(f, "3").Origin}}
	require.Equal(t, []int64{-1, 2}, h.AddAttempts(t.Context(), now, 3, both))
	require.EqualValues(t, -2, recallAttempt(t, h, now, f, "3"))
	require.EqualValues(t, 3, recallAttempt(t, h, now, f, "4"))
	require.EqualValues(t, 4, recallAttempt(t, h, now, f, "5"))
	require.EqualValues(t, 4, recallAttempt(t, h, now, f, "6"), "the list is full")

	require.EqualValues(t, 1, recallAttempt(t, h, now, long, "2"))
	for key, life := range map[string]time.Duration{"k": time.Hour, "long": 2 * time.Hour} {
		left := raw.PTTL(t.Context(), h.attemptsKey(f.Scope, key)).Val()
		require.LessOrEqual(t, left, life, key)
		require.Greater(t, left, life/2, key)
	}

	require.NoError(t, raw.ConfigSet(t.Context(), "maxmemory", "1").Err())
	require.Zero(t, recallAttempt(t, h, now, long, "3"), "a full Redis still answers the read")
}

func TestRecallAttemptListsOnlyDuplicates(t *testing.T) {
	t.Parallel()
	addr := realRedis(t).Addr()
	h, raw, now := open(t, addr, nil), rawClient(t, addr), clock()
	requireUnlisted := func(key string, at ledger.Clock, known int64) {
		t.Helper()
		_, ordinal, err := h.GetAttempt(t.Context(), at, 3, known, copyOf(apiFact(now, key), "2"))
		require.NoError(t, err, key)
		require.Zero(t, ordinal, key)
		require.Empty(t, raw.Keys(t.Context(), "*+").Val(), key)
	}

	for key, change := range map[string]func(*ledger.CacheEntry){
		"another payload":       func(f *ledger.CacheEntry) { f.PayloadSHA256[31]++ },
		"its own row":           func(f *ledger.CacheEntry) { f.Origin.Attempt = "2" },
		"a tombstone":           func(f *ledger.CacheEntry) { f.Closed = true },
		"a canonical hash":      func(f *ledger.CacheEntry) { f.HashMode = "json" },
		"a Kafka record":        func(f *ledger.CacheEntry) { f.Origin = kafkaOrigin(1) },
		"an unlisted duplicate": func(f *ledger.CacheEntry) { f.RetryCount = 1 },
	} {
		f := apiFact(now, key)
		change(&f)
		remember(t, h, now, f)
		requireUnlisted(key, now, 0)
	}

	remember(t, h, now, apiFact(now, "expired"), apiFact(now, "a buffered duplicate"))
	requireUnlisted("expired", ledger.Clock{Postgres: now.Postgres.Add(time.Hour), Local: now.Local}, 0)
	requireUnlisted("a buffered duplicate", now, 1)
	requireUnlisted("unknown", now, 0)

	foreign := apiFact(now, "another type")
	require.NoError(t, raw.RPush(t.Context(), h.key(foreign.Scope, foreign.Key), "x").Err())
	requireUnlisted(foreign.Key, now, 0)
}
