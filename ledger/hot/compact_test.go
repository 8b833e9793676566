package hot

import (
	"math"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func compact(c *Config) { c.Compact = true }

func requireRow(t *testing.T, h *Hot, want ledger.CacheEntry) {
	t.Helper()
	got, _, err := h.Get(t.Context(), want.Scope, want.Key)
	require.NoError(t, err)
	require.Equal(t, []any{want.Origin, want.FirstSeenAt, want.ExpiresAt, want.Closed}, []any{got.Origin, got.FirstSeenAt, got.ExpiresAt, got.Closed})
	found, err := h.Lookup(t.Context(), keysOf(want), true)
	require.NoError(t, err)
	require.Equal(t, want.Closed, len(found) == 0)
}

func TestWhichEntriesAreCompact(t *testing.T) {
	t.Parallel()
	addr := realRedis(t).Addr()
	h, raw, now := open(t, addr, compact), rawClient(t, addr), clock()
	for name, change := range map[string]func(*ledger.CacheEntry){
		"api":             func(f *ledger.CacheEntry) { f.Origin = ledger.Origin{Ingress: ledger.IngressAPI} },
		"import":          func(f *ledger.CacheEntry) { f.Origin = ledger.Origin{Ingress: ledger.IngressImport} },
		"entry: both":     func(f *ledger.CacheEntry) { f.Both = true },
		"large partition": func(f *ledger.CacheEntry) { f.Origin.Partition = math.MaxUint16 + 1 },
		"odd window":      func(f *ledger.CacheEntry) { f.ExpiresAt = f.ExpiresAt.Add(time.Microsecond) },
	} {
		f := fact(now, name, 1)
		change(&f)
		remember(t, h, now, f)
		require.Len(t, raw.Get(t.Context(), h.key(f.Scope, f.Key)).Val(), valueSize, name)
	}
	f := fact(now, "k", math.MaxInt64)
	f.Origin.Partition, f.Origin.Epoch, f.ExpiresAt = math.MaxUint16, -1, f.FirstSeenAt.Add(400*24*time.Hour)
	remember(t, h, now, f)
	requireRow(t, h, f)
	require.Len(t, raw.Get(t.Context(), h.compactKey(f.Scope, f.Key)).Val(), compactSize)
	require.Zero(t, raw.Exists(t.Context(), h.key(f.Scope, f.Key)).Val())
	requireAbsent(t, open(t, addr, func(c *Config) { c.LedgerID = uuid.NewString() }), f)
}

// Every step is taken by a writer of either format, as during a rolling upgrade.
func TestFormatsSideBySide(t *testing.T) {
	t.Parallel()
	addr := realRedis(t).Addr()
	writers, now := []*Hot{open(t, addr, nil), open(t, addr, compact)}, clock()
	row, next := fact(now, "k", 1), fact(now, "k", 2)
	row.FirstSeenAt = row.FirstSeenAt.Add(-time.Second)
	closed := row
	closed.Closed = true
	steps := []struct{ write, want ledger.CacheEntry }{{row, row}, {closed, closed}, {row, closed}, {next, next}, {closed, next}, {row, next}}
	for choice := range 1 << len(steps) {
		for i, step := range steps {
			require.Empty(t, remember(t, writers[choice>>i&1], now, step.write), "writers %b, step %d", choice, i)
			requireRow(t, writers[1], step.want)
		}
		require.NoError(t, writers[1].Evict(t.Context(), keysOf(row)))
		requireAbsent(t, writers[1], row)
	}
}

func TestScriptRunsOnlyOnConflict(t *testing.T) {
	t.Parallel()
	addr := realRedis(t).Addr()
	h, now := open(t, addr, compact), clock()
	first, duplicate, warmed, other := fact(now, "k", 1), fact(now, "k", 1), fact(now, "w", 2), fact(now, "k", 3)
	duplicate.Inserted, duplicate.RetryCount, warmed.Inserted = false, 1, false
	remember(t, h, now, first)
	remember(t, h, now, duplicate, warmed)
	remember(t, h, now, duplicate)
	stats := rawClient(t, addr).Info(t.Context(), "commandstats").Val()
	require.Contains(t, stats, "cmdstat_set:calls=2,")
	require.NotContains(t, stats, "cmdstat_eval")
	requireRow(t, h, warmed)

	require.Equal(t, []ledger.CacheMismatch{{Entry: other, Was: first.Origin, WasSeen: first.FirstSeenAt}}, remember(t, h, now, other))
	requireRow(t, h, other)
}
