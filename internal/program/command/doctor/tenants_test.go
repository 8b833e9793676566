package doctor

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestANewTenantNamesASimilarOne(t *testing.T) {
	t.Parallel()
	known := Tenants{"beta": false, "gamma": true, "acme-eu": true}
	for typed, meant := range map[string]string{
		"bta": "beta", "betta": "beta", "btea": "beta", "Bet": "beta", "GAMMA": "gamma", "gama": "gamma", "acme_eu": "acme-eu",
	} {
		require.Contains(t, known.IfNew(typed), "mean "+meant+"?")
	}
	for _, other := range []string{"delta", "beta-trial", "acme-us", "b"} {
		require.Contains(t, known.IfNew(other), "new tenant")
		require.NotContains(t, known.IfNew(other), "mean")
	}
	require.Empty(t, known.IfNew("beta"))
}

func TestSuspectTenantsAreListed(t *testing.T) {
	t.Parallel()
	require.Empty(t, Tenants{"shop1": true, "shop2": true}.Judge())

	found := Tenants{"beta": true, "bta": false, "Gamma": true, "gamma": false}.Judge()
	require.Len(t, found, 2)
	require.Contains(t, found[0].Text, ": Gamma and gamma")
	require.Contains(t, found[1].Text, ": bta, gamma")
}
