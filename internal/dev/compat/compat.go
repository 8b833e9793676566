// Package compat finds changes that would break users of a release.
// docs/operator/upgrade.md#compatibility lists what it checks and what it cannot see.
package compat

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"dedupledger/internal/dev/compat/released"
)

// version is a source tree and the program built from it.
type version struct{ dir, program string }

// result counts the released items that were compared and lists the broken ones.
type result struct {
	compared int
	breaks   []string
}

type comparison func(ctx context.Context, old, now version) (result, error)

// Check compares the module in dir with each of released.Tested and writes a report to w.
// A breaking change is an error.
func Check(ctx context.Context, dir string, w io.Writer) error {
	temp, err := os.MkdirTemp("", "dedup-compat-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(temp) }()

	releases := released.Tested()
	sources := make([]string, len(releases))
	for i, r := range releases { // first, so that missing history is reported at once
		if sources[i], err = os.MkdirTemp(temp, r.Version); err != nil {
			return err
		}
		if err := r.Unpack(ctx, sources[i]); err != nil {
			return err
		}
	}
	fmt.Fprintln(w, "building the working tree")
	now := version{dir: dir, program: filepath.Join(temp, "dedup")}
	if err := released.Build(ctx, now.dir, now.program); err != nil {
		return err
	}
	areas := []area{
		{"Go packages", keepsGoAPI()},
		{"commands and flags", keepsAll(commands)},
		{"settings", keepsAll(settings)},
		{"flow defaults", keepsAll(flowDefaults)},
		{"OpenAPI", compareOpenAPI},
		{"names", compareNames},
		{"migrations", keepsAll(migrationHashes)},
	}
	var failures []error
	for i, r := range releases {
		fmt.Fprintln(w, "release", r)
		program, err := r.Program(ctx)
		if err != nil {
			return err
		}
		if err := report(ctx, areas, version{dir: sources[i], program: program}, now, w); err != nil {
			failures = append(failures, fmt.Errorf("release %s: %w", r, err))
		}
	}
	return errors.Join(failures...)
}

type area struct {
	name    string
	compare comparison
}

func report(ctx context.Context, areas []area, old, now version, w io.Writer) error {
	broken := 0
	for _, area := range areas {
		r, err := area.compare(ctx, old, now)
		if err != nil {
			return fmt.Errorf("%s: %w", area.name, err)
		}
		if r.compared == 0 {
			return fmt.Errorf("%s: found nothing to compare", area.name)
		}
		fmt.Fprintf(w, "  %-18s %5d compared, %d broken\n", area.name, r.compared, len(r.breaks))
		for _, b := range slices.Sorted(slices.Values(r.breaks)) {
			fmt.Fprintln(w, "    "+b)
		}
		broken += len(r.breaks)
	}
	if broken > 0 {
		return fmt.Errorf("breaking changes: %d; see docs/operator/upgrade.md#compatibility", broken)
	}
	return nil
}

// keepsAll requires every item of the release to be in the working tree too. It lists that
// tree once for all releases.
func keepsAll(list func(context.Context, version) ([]string, error)) comparison {
	var after []string
	return func(ctx context.Context, old, now version) (result, error) {
		before, err := list(ctx, old)
		if err != nil {
			return result{}, err
		}
		if after == nil {
			after, err = list(ctx, now)
		}
		return missing(before, after), err
	}
}

func missing(before, after []string) result {
	r := result{compared: len(before)}
	for _, item := range before {
		if !slices.Contains(after, item) {
			r.breaks = append(r.breaks, "removed or changed: "+strings.TrimSpace(item))
		}
	}
	return r
}

// run returns a command's stdout. The caller's DEDUP_ settings are left out.
func run(ctx context.Context, dir, name string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, name, args...) //nolint:gosec // go, or a program that Check built
	var stderr bytes.Buffer
	cmd.Dir, cmd.Stderr = dir, &stderr
	cmd.Env = slices.DeleteFunc(cmd.Environ(), func(v string) bool { return strings.HasPrefix(v, "DEDUP_") })
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, &stderr)
	}
	return string(out), nil
}
