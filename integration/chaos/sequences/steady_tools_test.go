//go:build tools

package main

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/program"
)

//nolint:paralleltest // see TestShortSequences
func TestSteadySequences(t *testing.T) {
	path, err := program.Path()
	require.NoError(t, err)
	options, err := newSteadyOptions(t.Context(), path, defaultPatience)
	require.NoError(t, err)
	var jobs []*job
	for name, text := range map[string]string{
		"quiet partition": "invoice replay; invoice transactional; filters kill",
		"expired outputs": "reject; postgres failover; remove side; postgres restart",
	} {
		q, err := parseSequence(events(), text)
		require.NoError(t, err)
		jobs = append(jobs, &job{name: name, sequence: q})
	}
	for _, seed := range []uint64{2, 10} { // a switchover; an upgrade, a new topic and more partitions
		jobs = append(jobs, &job{name: fmt.Sprint("seed-", seed), sequence: drawEvents(seed, steadySteps)})
	}
	require.NoError(t, hired(t, campaign{steady: options}, len(jobs)).conduct(t.Context(), jobs))
}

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
