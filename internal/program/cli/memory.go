package cli

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// gcPolicy makes the GC run rarely, under a soft memory limit. By default it would run
// several times a second on a small heap and delay requests by milliseconds.
type gcPolicy struct {
	percent  int     // as GOGC
	minLimit int64   // bytes
	headroom float64 // the limit as a multiple of live memory, if that is more
	perStack float64 // bytes of room for each byte of stack, if that is more
}

// serveGC keeps the API server near 100 MB resident, except while requests queue up. Each cycle scans
// all their stacks, so with little room the GC would take the CPU that the queue needs to shrink.
func serveGC() gcPolicy {
	return gcPolicy{percent: 600, minLimit: 64 << 20, headroom: 1.5, perStack: 24}
}

// filterGC keeps a filter with default settings below 256 MB resident.
// The split stage allocates a whole file at once, even past the limit, so that must be lower.
func filterGC(splits bool) gcPolicy {
	if splits {
		return gcPolicy{percent: 200, minLimit: 168 << 20, headroom: 1.25}
	}
	return gcPolicy{percent: 200, minLimit: 192 << 20, headroom: 1.5}
}

// paceCollector adjusts the soft memory limit until ctx ends. Setting GOGC disables it;
// GOMEMLIMIT remains the upper bound.
func paceCollector(ctx context.Context, p gcPolicy) {
	if os.Getenv("GOGC") != "" {
		return
	}
	debug.SetGCPercent(p.percent)
	ceiling := debug.SetMemoryLimit(-1) // only reads it
	used := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}}
	afterCollections(ctx, func() {
		metrics.Read(used)
		debug.SetMemoryLimit(p.memoryLimit(used[0].Value.Uint64(), used[1].Value.Uint64(), ceiling))
	})
}

// afterCollections calls do now and after each GC cycle, until ctx ends. A timer would be too
// late: when requests queue up, their stacks reach the limit within milliseconds, and the GC
// then runs continuously and lengthens the queue.
func afterCollections(ctx context.Context, do func()) {
	for {
		collected := make(chan struct{})
		runtime.AddCleanup(new(*byte), func(c chan struct{}) { close(c) }, collected)
		do()
		select {
		case <-ctx.Done():
			return
		case <-collected:
		}
	}
}

// minRoom is the least distance between live memory and the limit. The runtime's own
// structures and fragmentation count against the limit, and take over half of it.
const minRoom = 32 << 20

// maxStackRoom keeps thousands of idle connections from lifting the limit altogether.
const maxStackRoom = 256 << 20

// memoryLimit grows with live memory. Otherwise large payloads or thousands of connections
// would make the GC run continuously.
func (p gcPolicy) memoryLimit(heap, stacks uint64, ceiling int64) int64 {
	live := float64(heap + stacks)
	room := max(minRoom, min(p.perStack*float64(stacks), maxStackRoom))
	return min(ceiling, max(p.minLimit, int64(p.headroom*live), int64(live+room)))
}
