package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
)

// signalLeave sends SIGUSR1 to a filter. The signal kills processes that do not handle it,
// so the target's executable is checked first where /proc exists.
func signalLeave(pid int) error {
	if pid < 1 {
		return fmt.Errorf("--leave %d: write the process id of a running `dedup run`", pid)
	}
	ours, err := executableOf(os.Getpid())
	theirs, theirErr := executableOf(pid)
	switch {
	case err != nil: // a system without /proc
	case errors.Is(theirErr, os.ErrNotExist):
		return fmt.Errorf("--leave %d: there is no such process", pid)
	case theirErr != nil:
		return fmt.Errorf("--leave %d: inspecting the process: %w", pid, theirErr)
	case ours != theirs:
		return fmt.Errorf("--leave %d: that process is %s, not %s", pid, theirs, ours)
	}
	if err := syscall.Kill(pid, syscall.SIGUSR1); err != nil {
		return fmt.Errorf("--leave %d: sending SIGUSR1: %w", pid, err)
	}
	return nil
}

func executableOf(pid int) (string, error) {
	return os.Readlink(filepath.Join("/proc", strconv.Itoa(pid), "exe"))
}
