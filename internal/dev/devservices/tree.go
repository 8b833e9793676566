package devservices

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"slices"
	"time"

	"github.com/prometheus/procfs"

	"dedupledger/internal/base/wait"
)

// goneWithin bounds the wait for killed processes: they are the kernel's to end.
const goneWithin = 10 * time.Second

// stat is one line of the process table.
type stat struct {
	pid, parent int
	zombie      bool
}

func children(pid int) ([]int, error) {
	table, err := processTable()
	if err != nil {
		return nil, err
	}
	var kids []int
	for _, s := range table {
		if s.parent == pid && !s.zombie {
			kids = append(kids, s.pid)
		}
	}
	return kids, nil
}

// awaitGone returns when none of the processes runs. A descendant's new parent
// may be slow to collect it: a zombie counts as gone, it holds no port, no
// file and no shared memory.
func awaitGone(pids []int) error {
	ctx, cancel := context.WithTimeoutCause(context.Background(), goneWithin,
		fmt.Errorf("killed processes were still there after %s", goneWithin))
	defer cancel()
	return poll(ctx, func() (bool, error) {
		table, err := processTable()
		return !slices.ContainsFunc(table, func(s stat) bool { return !s.zombie && slices.Contains(pids, s.pid) }), err
	})
}

func processTable() ([]stat, error) {
	if !onLinux {
		return psTable()
	}
	all, err := procfs.AllProcs()
	if err != nil {
		return nil, fmt.Errorf("listing processes: %w", err)
	}
	var table []stat
	for _, p := range all {
		if s, err := p.Stat(); err == nil { // otherwise it has ended meanwhile
			table = append(table, stat{s.PID, s.PPID, isEnded(s.State)})
		}
	}
	return table, nil
}

func psTable() ([]stat, error) {
	b, err := exec.Command("ps", "-A", "-o", "pid=,ppid=,stat=").Output()
	if err != nil {
		return nil, fmt.Errorf("listing processes with ps: %w", err)
	}
	var table []stat
	for line := range bytes.Lines(b) {
		var pid, parent int
		var state string
		if _, err := fmt.Sscan(string(line), &pid, &parent, &state); err != nil {
			return nil, fmt.Errorf("reading ps: %w", err)
		}
		table = append(table, stat{pid, parent, isEnded(state)})
	}
	return table, nil
}

func isEnded(state string) bool {
	return state[0] == 'Z' || state[0] == 'X'
}

// pollEvery is the pause between two questions to a process that starts.
const pollEvery = 20 * time.Millisecond

// poll asks until the answer is true or an error. The context's cause is
// returned when it ends first.
func poll(ctx context.Context, ask func() (bool, error)) error {
	return wait.Until(ctx, pollEvery, ask)
}
