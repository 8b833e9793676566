//go:build tools

package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAlertConditionsThatStayTrue(t *testing.T) {
	t.Parallel()
	rules, err := loadAlertRules(t.Context())
	require.NoError(t, err)
	evaluate := func(series string, values ...string) error {
		var seen scrapes
		for _, value := range values {
			require.NoError(t, seen.parse(rules, "dedup_build_info{component=\"filter\"} 1\ndedup_sessions 1\n"+series+" "+value))
		}
		return rules.evaluate(t.Context(), t.TempDir(), &seen)
	}
	require.NoError(t, evaluate("dedup_oldest_unprocessed_seconds", "1", "3", "2"))
	require.ErrorContains(t, evaluate("dedup_oldest_unprocessed_seconds", "1", "2", "3"), "DedupStalled")
	require.ErrorContains(t, evaluate("dedup_learned_records_total", "1", "1"), "DedupLedgerLostCommits")
	require.ErrorContains(t, evaluate(`dedup_open_items{tenant="acme"}`, "1"), "DedupOpenItems")
}
