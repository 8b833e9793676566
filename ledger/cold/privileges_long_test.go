//go:build long

package cold_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
	"dedupledger/ledger/cold"
	"dedupledger/migrations"
)

// Without any single right that is granted the start says which one is missing:
// nothing is granted that is not looked at, and nothing looked at is not granted.
func TestLeastGrants(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for _, right := range b.granted() {
		b.exec(b.sql("revoke %s on %s from dedup_app", right))
		_, err := cold.Open(t.Context(), cold.Config{URL: b.url("dedup_app")})
		require.ErrorIs(t, err, ledger.ErrSchema, right)
		require.ErrorContains(t, err, "PostgreSQL role dedup_app lacks "+right+": connect as dedup_app, or make that role and run `dedup migrate up` again")
		b.exec(b.sql("grant %s on %s to dedup_app", right))
	}
	_, err := cold.Open(t.Context(), cold.Config{URL: b.url("dedup_read")})
	require.ErrorContains(t, err, "PostgreSQL role dedup_read lacks INSERT on dedup_ledger, UPDATE on dedup_ledger, INSERT on dedup_sighting, UPDATE on dedup_sighting and")
	require.NoError(t, migrations.Up(t.Context(), b.url("dedup_owner"), migrations.Options{}), "harmless when repeated")
	b.open(cold.Config{})
}
