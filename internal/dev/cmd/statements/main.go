// Command statements refuses Go statements that take several steps at once. It reads only the
// lines that have changed since the last release, so older code needs no pass.
package main

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"dedupledger/internal/dev/released"
)

func main() {
	faults, err := check(context.Background(), released.Last().Commit)
	if err != nil {
		fmt.Fprintln(os.Stderr, "statements:", err)
		os.Exit(2)
	}

	for _, fault := range faults {
		fmt.Println(fault)
	}
	if len(faults) > 0 {
		os.Exit(1)
	}
}

// check returns the faults in the working tree's lines that base does not have.
func check(ctx context.Context, base string) ([]string, error) {
	changed, err := changedLines(ctx, base)
	if err != nil {
		return nil, err
	}

	var faults []string
	for _, name := range slices.Sorted(maps.Keys(changed)) {
		source, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		found, err := findings(name, source)
		if err != nil {
			return nil, err
		}

		for _, f := range found {
			if changed[name].has(f.line) {
				faults = append(faults, fmt.Sprintf("%s:%d: %s", name, f.line, f.advice))
			}
		}
	}
	return faults, nil
}

// lines are the changed lines of one file. Nil stands for all lines of a file that Git does not track yet.
type lines map[int]bool

func (l lines) has(line int) bool { return l == nil || l[line] }

func changedLines(ctx context.Context, base string) (map[string]lines, error) {
	diff, err := git(ctx, "diff", "--no-ext-diff", "--no-color", "--no-prefix", "--find-renames", "--unified=0", base, "--", "*.go")
	if err != nil {
		return nil, fmt.Errorf("comparing with the last release needs the project's Git history; in a shallow clone, run git fetch --unshallow: %w", err)
	}
	changed := addedLines(diff)

	untracked, err := git(ctx, "ls-files", "--others", "--exclude-standard", "*.go")
	if err != nil {
		return nil, err
	}
	for name := range strings.Lines(untracked) {
		changed[strings.TrimSpace(name)] = nil
	}
	return changed, nil
}

var hunkHeader = regexp.MustCompile(`^@@ \S+ \+(\d+)`)

// addedLines reads a diff without context lines. It leaves out a line that the diff also removes
// somewhere, because that code has only moved.
func addedLines(diff string) map[string]lines {
	removed := map[string]bool{}
	for line := range strings.Lines(diff) {
		if text, found := strings.CutPrefix(line, "-"); found {
			removed[strings.TrimSpace(text)] = true
		}
	}

	added := map[string]lines{}
	var file string
	var number int
	for line := range strings.Lines(diff) {
		header := hunkHeader.FindStringSubmatch(line)
		switch {
		case strings.HasPrefix(line, "+++ "):
			file = strings.TrimSpace(line[len("+++ "):])
		case header != nil:
			number, _ = strconv.Atoi(header[1]) // the pattern admits only digits
		case strings.HasPrefix(line, "+"):
			if added[file] == nil {
				added[file] = lines{}
			}
			added[file][number] = !removed[strings.TrimSpace(line[1:])]
			number++
		}
	}
	return added
}

func git(ctx context.Context, args ...string) (string, error) {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "git", args...) //nolint:gosec // the arguments are this program's
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s", args[0], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return string(out), nil
}
