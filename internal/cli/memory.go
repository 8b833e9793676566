package cli

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// gcPolicy makes the GC run rarely, under a soft memory limit. By default it would run
// several times a second on a small heap and delay requests by milliseconds.
type gcPolicy struct {
	percent  int     // as GOGC
	minLimit int64   // bytes
	headroom float64 // the limit as a multiple of live memory, if that is more
}

// serveGC keeps the API server near 100 MB resident.
func serveGC() gcPolicy { return gcPolicy{percent: 600, minLimit: 64 << 20, headroom: 1.5} }

// filterGC keeps a filter with default settings below 256 MB resident.
func filterGC() gcPolicy { return gcPolicy{percent: 200, minLimit: 176 << 20, headroom: 1.5} }

// paceCollector adjusts the soft memory limit until ctx ends. Setting GOGC disables it;
// GOMEMLIMIT remains the upper bound.
func paceCollector(ctx context.Context, p gcPolicy) {
	if os.Getenv("GOGC") != "" {
		return
	}
	debug.SetGCPercent(p.percent)
	ceiling := debug.SetMemoryLimit(-1) // only reads it
	used := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}}
	for tick := time.Tick(time.Second); ; {
		metrics.Read(used)
		debug.SetMemoryLimit(p.memoryLimit(used[0].Value.Uint64()+used[1].Value.Uint64(), ceiling))
		select {
		case <-ctx.Done():
			return
		case <-tick:
		}
	}
}

// memoryLimit grows with live memory. Otherwise large payloads or thousands of connections
// would make the GC run continuously.
func (p gcPolicy) memoryLimit(used uint64, ceiling int64) int64 {
	return min(ceiling, max(p.minLimit, int64(p.headroom*float64(used))))
}
