package rules

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/topics"
)

func TestOnDriftFollowsFlowAndKeyAndIsNoKeyRule(t *testing.T) {
	t.Parallel()
	s := newSet(t, true, "match=acme:orders key=edifact:A/* on_drift=pass", "match=acme:* on_drift=drop")
	for scope, want := range map[topics.Scope]ledger.OnDrift{
		{Tenant: "acme", Flow: "orders"}: ledger.DriftPass,
		{Tenant: "acme", Flow: "other"}:  ledger.DriftDrop,
		{Tenant: "beta", Flow: "orders"}: ledger.DriftReview,
	} {
		require.Equal(t, want, NewKeyer(s).Key(scope, []byte(aliasedOrder), nil).OnDrift, scope)
	}
	require.Equal(t, newSet(t, true).KeyRules().Fingerprint(), s.KeyRules().Fingerprint())

	_, err := New([]Rule{rule(t, 0, "match=*:* on_drift=keep")}, true)
	require.ErrorContains(t, err, "review or drop or pass")
}
