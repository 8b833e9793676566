package main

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

const buildNames = "a commit, a release such as 0.3.0, the path of a program, or . for the working tree"

// build is a version of dedup. Without a commit or a path it is the working tree.
type build struct{ name, commit, path string }

// findBuild resolves one of buildNames, and compiles nothing.
func findBuild(ctx context.Context, name string) (build, error) {
	if name == "." {
		return build{name: "working tree again"}, nil
	}
	for _, r := range released.All() {
		if r.Version == name {
			return build{name: name, commit: r.Commit}, nil
		}
	}
	if path, err := exec.LookPath(name); err == nil && filepath.Base(name) != name {
		return build{name: name, path: path}, nil
	}
	out, err := exec.CommandContext(ctx, "git", "rev-parse", "--verify", "--end-of-options", name+"^{commit}").Output()
	if exit, is := errors.AsType[*exec.ExitError](err); is {
		err = fmt.Errorf("git: %s", bytes.TrimSpace(exit.Stderr))
	}
	if err != nil {
		return build{}, fmt.Errorf("unknown build %q (%w): give %s", name, err, buildNames)
	}
	return build{name: name, commit: string(bytes.TrimSpace(out))}, nil
}

// newStageWith returns a stage and the named builds, and prints the surroundings. A wrong name
// fails before anything is compiled or started.
func newStageWith(ctx context.Context, sessions int, names []string) (s *stage, builds []build, err error) {
	builds = make([]build, len(names))
	for i, name := range names {
		if builds[i], err = findBuild(ctx, name); err != nil {
			return nil, nil, err
		}
	}
	if s, err = newStage(ctx, &options{sessions: sessions}); err != nil {
		return nil, nil, err
	}
	for i, b := range builds {
		if builds[i].path, err = s.compile(ctx, b); err != nil {
			return nil, nil, errors.Join(fmt.Errorf("building %s: %w", b.name, err), s.close())
		}
	}
	where := s.surroundings(ctx)
	fmt.Printf("%s\n%s\npostgres: %s\n", where.Machine, where.Services, where.Postgres)
	return s, builds, nil
}

// compile returns the path of a build's program. It does not reuse bin/released, whose programs
// may come from another compiler than the working tree's.
func (s *stage) compile(ctx context.Context, b build) (string, error) {
	if b.commit == "" {
		return cmp.Or(b.path, s.binary), nil
	}
	say("building %s (%.8s)", b.name, b.commit)
	source, err := os.MkdirTemp(s.dir, "source-")
	if err != nil {
		return "", err
	}
	if err := (released.Release{Version: b.name, Commit: b.commit}).Unpack(ctx, source); err != nil {
		return "", err
	}
	path := filepath.Join(source, "dedup")
	return path, released.Build(ctx, source, path)
}

// withWorkingTree puts the working tree before the other builds.
func (s *stage) withWorkingTree(others []build) []build {
	return append([]build{{name: "working tree", path: s.binary}}, others...)
}
