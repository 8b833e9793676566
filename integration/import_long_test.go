//go:build long

package integration

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestImportKilled: with kill -9 in the middle, and given again. What had come in by
// then is judged by the filter, and nothing comes in twice.
func TestImportKilled(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	const lines = 20_250
	var text strings.Builder
	text.WriteString(cacheHeader)
	for i := range lines {
		text.WriteString(cached("acme:rest", fmt.Sprintf("rest:%d", i), "a", time.Duration(i%40)*aDay, "60d"))
	}
	f := b.start(t, 0)
	// The pipe stays open, so it waits for the rest of its third chunk.
	some := strings.Join(strings.SplitAfter(text.String(), "\n")[:1251], "")
	kill := b.importFrom(t, strings.NewReader(some))
	b.awaitSQL(t, `select count(*) = 1000 from dedup_ledger`)
	kill()
	require.Equal(t, "SEEN", b.verdict(t, keyed("acme:rest", "rest:999", []byte("a"))).Status())
	require.Equal(t, "NEW", b.verdict(t, keyed("acme:rest", "rest:1000", []byte("a"))).Status())

	whole := b.file(t, "whole.csv", text.String())
	want := tally{Lines: lines, Imported: lines - 1001, Known: 1001}
	for _, args := range [][]string{{whole, "--dry-run"}, {whole}} {
		n, _ := b.bring(t, 0, args...)
		require.Equal(t, want, n)
	}
	require.Equal(t, "20250 20250", ask[string](t, b, `select count(*) || ' ' || count(distinct key) from dedup_ledger`))
	require.Equal(t, "stdin begun, whole.csv begun, whole.csv done", ask[string](t, b, `select string_agg(place || ' ' || (detail->>'state'), ', ' order by id) from dedup_action`))
	require.Equal(t, "DRIFT", b.verdict(t, keyed("acme:rest", "rest:20249", []byte("b"))).Status())
	require.Regexp(t, `ok +deep`, b.try(t, nil, "doctor", "--deep").stdout)
	f.term(t)
}
