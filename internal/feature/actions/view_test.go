package actions

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/core/state"
)

func TestReplaySaysThatNoFilterRunsIt(t *testing.T) {
	t.Parallel()
	var r state.ReplayStatus
	r.State, r.Background = client.ReplayRunning, true
	require.Equal(t, []string{AwaitsFilter}, View(&r).Notes)
	r.Leased = true
	require.Empty(t, View(&r).Notes)
}
