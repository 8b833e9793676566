package rig

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"dedupledger/internal/dev/released"
)

// BinaryNames says what FindBinary takes.
const BinaryNames = "a commit, a release such as 0.3.0, the path of a program, or . for the working tree"

// Binary is a version of dedup. Without a commit or a path it is the stage's.
type Binary struct{ Name, Commit, Path string }

// FindBinary resolves one of BinaryNames, and compiles nothing.
func FindBinary(ctx context.Context, name string) (Binary, error) {
	if name == "." {
		return Binary{Name: "working tree again"}, nil
	}
	for _, r := range released.All() {
		if r.Version == name {
			return Binary{Name: name, Commit: r.Commit}, nil
		}
	}
	if path, err := exec.LookPath(name); err == nil && filepath.Base(name) != name {
		return Binary{Name: name, Path: path}, nil
	}

	out, err := exec.CommandContext(ctx, "git", "rev-parse", "--verify", "--end-of-options", name+"^{commit}").Output() //nolint:gosec // the name is no option
	if exit, is := errors.AsType[*exec.ExitError](err); is {
		err = fmt.Errorf("git: %s", bytes.TrimSpace(exit.Stderr))
	}
	if err != nil {
		return Binary{}, fmt.Errorf("unknown build %q (%w): give %s", name, err, BinaryNames)
	}
	return Binary{Name: name, Commit: string(bytes.TrimSpace(out))}, nil
}

// Compile returns the path of a version's program. It does not reuse bin/released, whose programs
// may come from another compiler than the working tree's.
func (s *Stage) Compile(ctx context.Context, b Binary) (string, error) {
	if b.Commit == "" {
		return cmp.Or(b.Path, s.Dedup), nil
	}

	s.say("building %s (%.8s)", b.Name, b.Commit)
	source, err := os.MkdirTemp(s.Dir, "source-")
	if err != nil {
		return "", err
	}
	if err := (released.Release{Version: b.Name, Commit: b.Commit}).Unpack(ctx, source); err != nil {
		return "", err
	}
	path := filepath.Join(source, "dedup")
	return path, released.Build(ctx, source, path)
}
