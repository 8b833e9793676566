package wait

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWaitsEndWithTheirContext(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeoutCause(t.Context(), 35*time.Second, io.EOF)
		defer cancel()
		ticks := 0
		for range Ticks(ctx, 10*time.Second) {
			ticks++
			require.NoError(t, For(ctx, 4*time.Second))
		}
		require.Equal(t, 3, ticks)
		require.ErrorIs(t, For(ctx, time.Hour), io.EOF)
		require.ErrorIs(t, Until(ctx, time.Hour, func() (bool, error) { return false, nil }), io.EOF)
		require.ErrorIs(t, Until(ctx, time.Hour, func() (bool, error) { return false, io.ErrNoProgress }), io.ErrNoProgress)
		require.NoError(t, Until(ctx, time.Hour, func() (bool, error) { return true, nil }))
	})
}
