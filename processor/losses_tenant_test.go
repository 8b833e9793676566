package processor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/topics"
)

func TestAllTenantsOfAStaleTopicsFlowWait(t *testing.T) {
	t.Parallel()
	sp := stalePartition{route: topics.Route{TenantFrom: "/tenant", Flow: "pay"}}
	sp.fed = map[string]scopesFound{"beta": {}} // a scan would find no tenant of such a topic

	require.True(t, sp.mayFeed(byHeader(0), ledger.Key{Scope: "acme:pay"}))
	require.False(t, sp.mayFeed(byHeader(0), ledger.Key{Scope: "acme:as2"}))
}
