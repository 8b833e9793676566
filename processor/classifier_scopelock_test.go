package processor

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLockWaitFollowsTheLastStatement(t *testing.T) {
	t.Parallel()
	for took, want := range map[time.Duration]time.Duration{
		0:                      minLockWait,
		40 * time.Millisecond:  minLockWait,
		700 * time.Millisecond: 2 * time.Second,
		time.Hour:              maxLockWait,
	} {
		require.Equal(t, want, lockWaitAfter(took), took)
	}
}

func TestSlowCommitsGetFullStatements(t *testing.T) {
	t.Parallel()
	quick, slow := &lockedScopes{took: 40 * time.Millisecond}, &lockedScopes{took: 700 * time.Millisecond}
	live, backlog, configured := batchSize(0, 2, true), batchSize(0, 2, false), batchSize(50, 2, true)
	require.Equal(t, live, quick.fill(live))
	require.Equal(t, batchLimits{longChunk, longChunk, usualRecord}, slow.fill(live))
	require.Equal(t, batchLimits{2 * longChunk, 2 * longChunk, usualRecord}, slow.fill(backlog))
	require.Equal(t, configured, slow.fill(configured))
}
