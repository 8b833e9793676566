package cold_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func TestRedeliveryKeepsItsKeyVersion(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s := b.session(1, 0)
	usesOldKeys := func(r rec) bool {
		found, err := b.l.SamePayload(t.Context(), ledger.LookupsOf(s.chunk(r).Registrations))
		require.NoError(t, err)
		return len(found) == 1
	}
	s.run(as(0, "x", "new", "shared"), as(1, "y", "old"))
	require.False(t, usesOldKeys(as(0, "x", "unused", "shared")), "its own alias under the new version")
	require.True(t, usesOldKeys(as(2, "y", "old")), "a resend")

	b.exec(`update dedup_ledger set closed_at = now(), closed_by = 'output.rejected' where key = 'old'`)
	require.True(t, usesOldKeys(as(1, "y", "old")), "the rejected record")
	require.False(t, usesOldKeys(as(2, "y", "old")), "a resend of the rejected record")
}
