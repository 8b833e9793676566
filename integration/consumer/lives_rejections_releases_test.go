//go:build tools && releases

package consumer

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/released"
)

// Release 0.7.0 has no item for a rejected delivery, and compares accounts with one.
func TestTheOracleFindsTheForgottenRejectionsOfRelease070(t *testing.T) {
	t.Parallel()
	path, err := released.V070.Program(t.Context())
	require.NoError(t, err)
	found := rejectionsGoneWrong(t, path, false)
	require.NotEmpty(t, found[forgotten])
	require.NotEmpty(t, found[trusted])
}
