package explain_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/keys/diff"
	"dedupledger/ledger"
)

func TestAdviceFitsTheChanges(t *testing.T) {
	t.Parallel()
	advice := func(reason, bank string, changes int) string {
		x := &ledger.Sighting{Key: "hdr:1", Verdict: ledger.Drift, Reason: reason}
		return explain.ByChanges(explain.ByReason(x).Advice, x, &diff.Result{Bank: bank, ChangeCount: changes})
	}
	require.NotContains(t, advice("hash.body", client.BankUnchanged, 0), "Release")
	require.Contains(t, advice("hash.body", client.BankUnchanged, 1), "Release")
	require.Contains(t, advice("hash.body", client.BankUnchecked, 0), "Release", "it could not be compared")
	require.Contains(t, advice(ledger.ReasonSameBody, client.BankUnchanged, 0), "Release", "it may be a second payment")
}
