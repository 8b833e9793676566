// Package program builds dedup once for all test packages that run it.
package program

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"

	"dedupledger/internal/dev/rig"
)

// EnvDir names the directory for the binary. The default is bin/test in the
// checkout.
const EnvDir = "DEDUP_TEST_BIN"

var built = sync.OnceValues(build)

// Path returns the path of an up-to-date dedup binary. The binary has the race
// detector if the calling test has.
func Path() (string, error) { return built() }

func build() (string, error) {
	gomod, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return "", fmt.Errorf("finding the module: %w", err)
	}
	root := filepath.Dir(string(bytes.TrimSpace(gomod)))
	dir := cmp.Or(os.Getenv(EnvDir), filepath.Join(root, "bin", "test"))
	// Test packages are separate processes. The first links the binary; for the
	// others go build finds it up to date.
	lock, err := lockDir(dir)
	if err != nil {
		return "", fmt.Errorf("locking %s: %w", dir, err)
	}
	defer lock.Close()
	path := filepath.Join(dir, name)
	return path, rig.Build(context.Background(), path, "-ldflags=-s -w", RaceFlag)
}

// lockDir creates dir and locks it until the returned file is closed.
func lockDir(dir string) (*os.File, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	f, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX); err != nil {
		_ = f.Close()
		return nil, err
	}
	return f, nil
}
