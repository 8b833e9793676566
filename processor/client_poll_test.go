package processor

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestFillTime(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	require.Equal(t, 20*ms, fillTime(20*ms, time.Hour, 0, true), "backlog")
	require.Equal(t, 15*ms, fillTime(20*ms, 5*ms, refetchTime(4*ms, 0), false), "steady traffic")
	require.Equal(t, 16*ms, fillTime(20*ms, 40*ms, refetchTime(16*ms, 0), false), "slow broker, buffered response")
	require.Zero(t, fillTime(20*ms, time.Hour, refetchTime(16*ms, 300*ms), false), "after a pause")
	require.Equal(t, 20*ms, fillTime(20*ms, time.Hour, refetchTime(time.Minute, 0), false), "never above the setting")
}
