package hot

import (
	"regexp"
	"strconv"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// BenchmarkRemember looks up and writes batches of 2,000 new keys, as the filter does. It
// reports Redis's memory growth and both sides' CPU time per key.
func BenchmarkRemember(b *testing.B) {
	b.Run("format 1", func(b *testing.B) { benchmarkRemember(b, nil) })
	b.Run("format 2", func(b *testing.B) { benchmarkRemember(b, compact) })
}

func benchmarkRemember(b *testing.B, change func(*Config)) {
	h := open(b, realRedis(b).Addr(), change)
	before, now := usage(b, h), clock()
	entries, entry, n := make([]ledger.CacheEntry, 2000), fact(now, "", 1), 0
	for b.Loop() {
		for i := range entries {
			entry.Key = strconv.Itoa(n)
			entries[i] = entry
			n++
		}
		_, err := h.Lookup(b.Context(), keysOf(entries...), false)
		require.NoError(b, err)
		_, err = h.PutEntries(b.Context(), now, entries)
		require.NoError(b, err)
	}
	for unit, total := range usage(b, h) {
		b.ReportMetric((total-before[unit])/float64(n), unit+"/key")
	}
}

func usage(b *testing.B, h *Hot) map[string]float64 {
	b.Helper()
	info, err := h.client.Info(b.Context()).Result()
	require.NoError(b, err)
	field := func(name string) float64 {
		n, err := strconv.ParseFloat(regexp.MustCompile(name + `:([\d.]+)`).FindStringSubmatch(info)[1], 64)
		require.NoError(b, err)
		return n
	}
	var own syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &own))
	return map[string]float64{
		"B": field("used_memory"), "redis-µs": 1e6 * (field("used_cpu_sys") + field("used_cpu_user")),
		"own-µs": float64(own.Utime.Nano()+own.Stime.Nano()) / 1e3,
	}
}
