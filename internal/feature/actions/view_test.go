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
	require.Empty(t, View(&r).Notes, "the answer to its start")
	require.Equal(t, []string{AwaitsFilter}, viewAmong(&r, nil).Notes)

	sending := r
	sending.ID = "INC-1"
	sending.Leased = true
	all := []state.ReplayStatus{sending, r}
	require.Empty(t, viewAmong(&sending, all).Notes)
	require.Contains(t, viewAmong(&r, all).Notes[0], "INC-1")
}
