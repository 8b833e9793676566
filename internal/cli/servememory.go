package cli

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// Each collection delays calls by milliseconds, and the heap of a server is small, so by
// default there are several a second. It collects seldom instead, under a soft limit that
// keeps the process below 100 MB.
const (
	serveGCPercent = 600
	serveMemory    = 64 << 20 // bytes
)

// paceCollector sets that until ctx ends. GOGC in the environment switches it off;
// GOMEMLIMIT stays the ceiling.
func paceCollector(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}
	debug.SetGCPercent(serveGCPercent)
	ceiling := debug.SetMemoryLimit(-1) // only reads it
	used := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}}
	for tick := time.Tick(time.Second); ; {
		metrics.Read(used)
		debug.SetMemoryLimit(memoryLimit(used[0].Value.Uint64()+used[1].Value.Uint64(), ceiling))
		select {
		case <-ctx.Done():
			return
		case <-tick:
		}
	}
}

// memoryLimit grows with what is in use, by large payloads or thousands of connections:
// below that the collector would never rest.
func memoryLimit(used uint64, ceiling int64) int64 {
	return min(ceiling, max(serveMemory, int64(used+used/2))) //nolint:gosec // bytes of memory
}
