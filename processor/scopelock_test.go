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

func TestSlowCommitsFillAStatementFromOnePartition(t *testing.T) {
	t.Parallel()
	live := batchSize(0, 2, 0)
	require.Equal(t, shortRun, (&lockedScopes{took: 40 * time.Millisecond}).fill(live))
	require.Equal(t, longChunk, (&lockedScopes{took: 700 * time.Millisecond}).fill(live))
}
