package cold_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func TestAMirrorKeepsTheDestinationOfItsSource(t *testing.T) {
	t.Parallel()
	b := setup(t)
	scopeOn := func(topic, clean string) string {
		scopes, err := b.l.Destinations(t.Context(), &ledger.DestinationQuery{
			Topic: topic, Clean: clean, TenantFlows: []string{"t1:as2"}, IfTaken: []string{"t1:_to." + clean}, Store: true,
		})
		require.NoError(t, err)
		return scopes[0]
	}
	b.session(1, 0).run(rec{offset: 0, key: "k", payload: "a"})
	b.exec(`update dedup_position set topic = 'shipping'`)
	require.Equal(t, "t1:as2", scopeOn("billing", "clean.billing"))
	require.Equal(t, "t1:_to.clean.shipping", scopeOn("shipping", "clean.shipping"))

	require.Equal(t, "t1:_to.clean.eu", scopeOn("eu.shipping", "clean.eu"), "while both are filtered, they only have similar names")
	b.exec(`update dedup_position set retired_at = now()`)
	require.Equal(t, "t1:_to.clean.shipping", scopeOn("dr.shipping", "dr.clean.shipping"))
}
