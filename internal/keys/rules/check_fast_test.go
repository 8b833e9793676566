package rules

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/topics"
)

func TestFast(t *testing.T) {
	t.Parallel()
	set, err := New([]Rule{
		rule(t, 0, "match=beta:* entry=both durability=strict"),
		rule(t, 1, "match=*:rest entry=api durability=fast"),
		rule(t, 2, "match=acme:{rest,as4} namespace=inv"),
	}, true)
	require.NoError(t, err)
	for scope, want := range map[topics.Scope]Asked{
		{Tenant: "acme", Flow: "rest"}: {Durability: DurabilityFast, Claimed: true},
		{Tenant: "acme", Flow: "as4"}:  {Durability: DurabilityStrict, Claimed: true},
		{Tenant: "acme", Flow: "as2"}:  {Durability: DurabilityStrict},
		{Tenant: "beta", Flow: "rest"}: {Durability: DurabilityStrict},
	} {
		asked, _ := NewKeyer(set).Ask(scope, "k")
		require.Equal(t, want, Asked{Durability: asked.Durability, Claimed: asked.Claimed}, scope)
	}
}

func TestFastBehindAnotherGate(t *testing.T) {
	t.Parallel()
	_, err := New([]Rule{rule(t, 0, "match=beta:* entry=both"), rule(t, 1, "match=*:rest entry=api durability=fast")}, true)
	require.EqualError(t, err, `dedup.yaml:2: flows[1].durability: "fast": needs entry: api, but flows[0] (dedup.yaml:1) says entry: both first; `+
		"write durability: strict there, or put this rule before it")
}
