package cli

import (
	"context"
	"math"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMemoryLimit(t *testing.T) {
	t.Parallel()
	require.EqualValues(t, 64<<20, serveGC().memoryLimit(10<<20, 0, math.MaxInt64))
	require.EqualValues(t, 225<<20, serveGC().memoryLimit(150<<20, 0, math.MaxInt64), "room beside what is in use")
	require.EqualValues(t, 200<<20, serveGC().memoryLimit(150<<20, 0, 200<<20), "GOMEMLIMIT")
	require.EqualValues(t, 72<<20, serveGC().memoryLimit(40<<20, 0, math.MaxInt64), "room for the runtime beside a small heap")
	require.EqualValues(t, 64<<20, serveGC().memoryLimit(10<<20, 1<<20, math.MaxInt64), "the stacks of a quiet server")
	require.EqualValues(t, 220<<20, serveGC().memoryLimit(20<<20, 8<<20, math.MaxInt64), "room while requests queue up")
	require.EqualValues(t, 376<<20, serveGC().memoryLimit(20<<20, 100<<20, math.MaxInt64), "that room has a bound")
}

func TestTheLimitFollowsEachCollection(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	calls := 0
	afterCollections(ctx, func() { // returns only if each cycle leads to the next call
		if calls++; calls == 3 {
			cancel()
			return
		}
		runtime.GC()
	})
	require.GreaterOrEqual(t, calls, 3)
}
