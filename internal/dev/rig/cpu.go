package rig

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/prometheus/procfs"

	"dedupledger/internal/dev/devservices"
)

// PostgresCPU returns the CPU time so far of the backends that serve the hub's processes. One that
// has ended counts as it was last seen. It is 0 unless PostgreSQL is a native process on this machine.
func (h *Hub) PostgresCPU(ctx context.Context) (sum time.Duration, err error) {
	var pids []int
	const query = "select array_agg(pid) from pg_stat_activity where datname = current_database() and usename = $1"
	if err := h.DB.QueryRow(ctx, query, devservices.RoleApp).Scan(&pids); err != nil {
		return 0, fmt.Errorf("listing PostgreSQL's backends: %w", err)
	}
	for _, pid := range pids {
		// The PID of a backend in a container or on another host names another process here, or none.
		title, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
		if used, err := CPUOf(pid); err == nil && strings.Contains(string(title), h.Database.Name) {
			h.backends[pid] = used
		}
	}

	for _, used := range h.backends {
		sum += used
	}
	return sum, nil
}

// DescendantsCPU returns the CPU time of all running processes below one.
func DescendantsCPU(root int) (sum time.Duration, err error) {
	all, err := procfs.AllProcs()
	if err != nil {
		return 0, fmt.Errorf("listing the processes: %w", err)
	}
	parents := map[int]int{}
	for _, p := range all {
		if stat, err := p.Stat(); err == nil { // it may have ended
			parents[p.PID] = stat.PPID
		}
	}

	for pid, above := range parents {
		for above > 1 && above != root {
			above = parents[above]
		}
		if above == root {
			used, _ := CPUOf(pid) // it may have ended
			sum += used
		}
	}
	return sum, nil
}
