package doctor

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func brief(t *testing.T, parts ...Findings) string {
	t.Helper()
	var text strings.Builder
	require.NoError(t, slices.Concat(parts...).PrintBrief(&text, "dedup doctor", ""))
	return text.String()
}

func TestBriefReport(t *testing.T) {
	t.Parallel()
	stock := &Server{
		Number: "170005", Fsync: true, FullPageWrites: true, Autovacuum: true, SynchronousCommit: "on", Isolation: "read committed",
		MaxWAL: 1 << 30, SharedBuffers: 128 << 20, CheckpointSeconds: 300, MaxConnections: 100,
	}
	notStarted := (&Group{Name: "g", State: "Dead"}).Judge()
	require.Equal(t, 1, strings.Count(brief(t, notStarted), "\n"), "the filter is not expected to run yet")

	text := brief(t, stock.Judge(), notStarted, (&CacheMismatches{}).Judge(nil))
	require.Regexp(t, `^.*ready.*\n.*dedup doctor.*PostgreSQL.*\n$`, text)

	stock.Fsync = false
	text = brief(t, stock.Judge(), Findings{{Level: Warn, Area: areaTopics, Text: "dedup-operator: cleanup.policy=delete: receipts expire"}})
	require.NotContains(t, text, "ready")
	require.Regexp(t, `FAIL +postgres +fsync is off.*\n +repair: `, text)
	require.Contains(t, text, "topics: dedup-operator: cleanup.policy=delete\n")
}

func TestCacheAreaKeepsItsNameInJSON(t *testing.T) {
	t.Parallel()
	found := (&CacheMismatches{}).Judge(nil)
	var text strings.Builder
	require.NoError(t, found.Print(&text))
	require.Regexp(t, `^ok +cache `, text.String())
	require.Equal(t, "witness", found[0].Area)
}

func TestADoubtfulKeyIsNotCalledReady(t *testing.T) {
	t.Parallel()
	var text strings.Builder
	require.NoError(t, Findings{}.PrintBrief(&text, "dedup doctor", "Check the key."))
	require.NotContains(t, text.String(), "ready")
	require.Contains(t, text.String(), "Check the key")
}
