package api

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config/auth"
)

func TestIdleLimitersAreDropped(t *testing.T) {
	t.Parallel()
	now := testNow()
	l := limits{now: func() time.Time { return now }}
	for i := range maxLimiters {
		require.Nil(t, l.take(&auth.Client{Name: strconv.Itoa(i), Rate: 1}, 1))
	}
	now = now.Add(time.Second)
	busy := &auth.Client{Name: "0", Rate: 1}
	require.Nil(t, l.take(busy, 1))
	require.Nil(t, l.take(&auth.Client{Name: "new", Rate: 1}, 1))
	require.Len(t, l.of, 2)
	require.NotNil(t, l.take(busy, 1))
}
