package api

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// Up to key version 9, a batch that is written to raw can be held whole.
func TestAHeldBatchNamesItsIntakeTopic(t *testing.T) {
	t.Parallel()
	set, err := rules.New([]rules.Rule{{Match: on("acme:sftp"), MessageLevel: on(rules.LevelMessage)}}, true)
	require.NoError(t, err)
	s := &server{}
	s.cfg.Flows.Set = set
	s.cfg.Intake = func(raw string) string { return "intake." + raw }

	x := &ledger.RecordEvent{Scope: "acme:_documents", Flow: "sftp", Topic: "edi", Verdict: ledger.Drift, Key: "document:A/B/set:2/PO1"}
	require.Regexp(t, `batch.* intake\.edi$`, s.summaryOf(x))
	require.Regexp(t, `is a batch.* intake\.edi`, explain.ByBatch(explain.NextStep{}, x, s.bypassedIntake(x)).Advice)

	x.Flow = "as2"
	require.Empty(t, s.bypassedIntake(x), "this flow is not split")
}
