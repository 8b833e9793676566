package integration

import (
	"testing"

	"dedupledger/internal/devservices"

	"github.com/stretchr/testify/require"
)

// bundleOnPair is a bundle on a PostgreSQL of its own with a standby that commits
// do not wait for yet.
func bundleOnPair(t *testing.T, s setup) (b *bundle, primary, standby *devservices.Postgres) {
	t.Helper()
	primary, err := shared.services.StartReplicable(t.Context(), "shared_buffers=32MB")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, primary.Close()) })
	s.Postgres = primary
	b = newBundle(t, s)
	standby, err = shared.services.StartStandby(t.Context(), primary, "one", "shared_buffers=32MB")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, standby.Close()) })
	return b, primary, standby
}
