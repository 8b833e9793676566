package fair

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLimiter(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l := NewLimiter(12)
		takeAll := func(tenant, lock string) (releases []func()) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			for {
				release, err := l.Acquire(ctx, tenant, lock)
				if err != nil {
					return releases
				}
				releases = append(releases, release)
			}
		}
		require.Len(t, takeAll("a", ""), 6)
		locked := takeAll("b", "b:x")
		require.Len(t, locked, 1)
		time.AfterFunc(time.Second, locked[0])
		require.Len(t, takeAll("b", "b:x"), 1, "a release wakes the waiter")
		require.Len(t, takeAll("b", ""), 2)
		require.Len(t, takeAll("c", ""), 2)
		require.Len(t, takeAll("d", ""), 1)
		require.Empty(t, l.waiters)
	})
}
