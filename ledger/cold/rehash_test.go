package cold_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func TestNoCorrectionAfterAReleaseInAnotherHashMode(t *testing.T) {
	t.Parallel()
	b := setup(t)
	s, all := b.session(1, 0), copiesOf(ledger.DriftPass, 0, "a1 b1 b2")
	all[1].mode = "jcs"
	require.Equal(t, []string{"NEW", "DRIFT hash.not_comparable"}, s.run(all[:2]...))
	require.Empty(t, b.release(s.releaseOf(all[1], "")))
	require.Equal(t, []string{reviewed}, s.run(all[2]), "the change of mode was taken back")
}
