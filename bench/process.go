package main

import (
	"slices"

	"github.com/prometheus/procfs"
)

// serverCPU is CPU time in µs of the broker, PostgreSQL and Redis.
type serverCPU [3]float64

// readServerCPU sums the machine's processes by name, except the given one. Ended
// children count for their parent, because PostgreSQL's workers come and go.
func readServerCPU(except int) (total serverCPU) {
	const tick = 10_000         // µs; USER_HZ is 100 on every Linux
	all, _ := procfs.AllProcs() // without /proc, rig.UsageOf fails the run
	for _, p := range all {
		stat, err := p.Stat()
		if i := slices.Index([]string{"java", "postgres", "redis-server"}, stat.Comm); err == nil && i >= 0 && p.PID != except {
			total[i] += tick * (float64(stat.UTime+stat.STime) + float64(stat.CUTime+stat.CSTime))
		}
	}
	return total
}
