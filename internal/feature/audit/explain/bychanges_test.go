package explain_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/keys/diff"
	"dedupledger/ledger"
)

func TestAdviceFitsTheChanges(t *testing.T) {
	t.Parallel()
	advice := func(reason, bank string, changes int) string {
		x := &ledger.RecordEvent{Key: "hdr:1", Verdict: ledger.Drift, Reason: reason}
		return explain.ByChanges(explain.ByReason(x).Advice, x, &diff.Result{Bank: bank, ChangeCount: changes})
	}
	require.NotContains(t, advice("hash.body", client.BankUnchanged, 0), "Release")
	require.Contains(t, advice("hash.body", client.BankUnchanged, 1), "Release")
	require.Contains(t, advice("hash.body", client.BankUnchecked, 0), "Release", "it could not be compared")
	require.Contains(t, advice(ledger.ReasonSameBody, client.BankUnchanged, 0), "Release", "it may be a second payment")
}

func TestAdviceOnAChangedPaymentFile(t *testing.T) {
	t.Parallel()
	const warning = "all its payments"
	for _, kind := range []string{"nacha", "pain.001", "pain.008"} {
		for _, reason := range []string{"", "hash.body/4", ledger.ReasonAlias, ledger.ReasonNotComparable, ledger.ReasonReverted} {
			x := &ledger.RecordEvent{Key: "document:TARN/-/" + kind + "/7//9", Verdict: ledger.Drift, Reason: reason}
			for _, how := range []string{"", "unknown", "document", "later"} {
				advice := explain.ByDelivery(x, &state.Held{How: how}).Advice
				advice = explain.ByChanges(advice, x, &diff.Result{Bank: client.BankUnchanged, ChangeCount: 1})
				require.Contains(t, advice, warning, "%s %s %s", kind, reason, how)
				require.NotContains(t, advice, "Release a correction")
			}
		}
	}

	other := &ledger.RecordEvent{Key: "document:TARN/-/nacha/7//9", Verdict: ledger.Drift, Reason: ledger.ReasonOtherDocument}
	require.NotContains(t, explain.ByReason(other).Advice, warning, "none of its payments was delivered")
}
