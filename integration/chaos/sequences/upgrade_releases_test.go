//go:build tools && releases

package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/released"
)

// Release 0.10.0 judges everything behind a record without an output again, holds the resends of
// deliveries that the mirror lacks, and filters one raw topic while the keys of another are missing.
func TestTheOracleFindsTheFailoverFaultsOfRelease0100(t *testing.T) {
	t.Parallel()
	path, err := released.V0100.Program(t.Context())
	require.NoError(t, err)

	jobs := failoverJobs(t)
	require.Error(t, hiredFor(t, path, campaign{}, 2).conduct(t.Context(), jobs))
	for i, j := range jobs {
		requireViolation(t, failoverFaults[i].kind, j.err)
	}
}

func TestASteadyInstallationIsUpgraded(t *testing.T) {
	t.Parallel()
	previous, err := released.Last().Program(t.Context())
	require.NoError(t, err)
	options, err := newSteadyOptions(t.Context(), previous, defaultPatience)
	require.NoError(t, err)
	q, err := parseSequence(events(), "upgrade; filters kill")
	require.NoError(t, err)

	jobs := []*job{{name: "upgrade", sequence: q}}
	require.NoError(t, hired(t, campaign{steady: options}, 1).conduct(t.Context(), jobs))
}
