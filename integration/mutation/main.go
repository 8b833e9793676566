package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"dedupledger/integration/program"
)

func main() { os.Exit(run(os.Args[1:])) }

func run(args []string) int {
	flags := flag.NewFlagSet("controls", flag.ContinueOnError)
	only := flags.String("run", ".", "only the mutants whose name matches `regexp`")
	kind := flags.String("kind", "", "only the mutants of this `kind`: program (tested through the built program) or package")
	timeout := flags.Duration("timeout", 10*time.Minute, "limit for one test")
	jobs := flags.Int("jobs", min(2*runtime.GOMAXPROCS(0), 8), "`number` of mutants tested at a time")
	if err := flags.Parse(args); err != nil {
		return 2
	}
	wanted, err := regexp.Compile(*only)
	if err != nil {
		fmt.Fprintln(os.Stderr, "controls: -run:", err)
		return 2
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	root, err := moduleRoot(ctx)
	if err != nil {
		fmt.Fprintln(os.Stderr, "controls:", err)
		return 1
	}
	selected := selectMutants(wanted, *kind)
	if len(selected) == 0 {
		fmt.Fprintf(os.Stderr, "controls: no mutant matches -run %q -kind %q\n", *only, *kind)
		return 2
	}
	caught := checkAll(ctx, selected, root, max(*jobs, 1), *timeout)
	fmt.Printf("%d of %d mutants caught\n", caught, len(selected))
	if caught < len(selected) {
		return 1
	}
	return 0
}

// selectMutants puts the integration tests first. Some catch their mutant only by
// a timeout, and the other mutants compile meanwhile.
func selectMutants(wanted *regexp.Regexp, kind string) []*control {
	var first, rest []*control
	for i := range controls {
		switch c := &controls[i]; {
		case !wanted.MatchString(c.name):
		case c.in == integration:
			first = append(first, c)
		default:
			rest = append(rest, c)
		}
	}
	return map[string][]*control{"": append(first, rest...), "program": first, "package": rest}[kind]
}

// checkAll prints each result as it arrives.
func checkAll(ctx context.Context, mutants []*control, root string, jobs int, timeout time.Duration) int {
	var caught, done atomic.Int32
	var g errgroup.Group
	g.SetLimit(jobs)
	for _, c := range mutants {
		if ctx.Err() != nil {
			break
		}
		g.Go(func() error {
			began, result := time.Now(), "caught"
			said, err := c.check(ctx, root, timeout)
			if err != nil {
				result, said = "NOT CAUGHT", err.Error()
			} else {
				caught.Add(1)
			}
			fmt.Printf("%-11s %s (%d/%d)\n            %s, %s: %s\n",
				result, c.name, done.Add(1), len(mutants), c.test, time.Since(began).Round(time.Second), said)
			return nil
		})
	}
	_ = g.Wait() // no job returns an error
	return int(caught.Load())
}

func moduleRoot(ctx context.Context) (string, error) {
	out, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}").Output()
	if err != nil {
		return "", fmt.Errorf("asking for the module's folder: %w", err)
	}
	return strings.TrimSpace(string(out)), nil
}

// check breaks the product and runs the test. It returns what the test said, or
// an error if it did not say what it should.
func (c *control) check(ctx context.Context, root string, timeout time.Duration) (said string, err error) {
	dir, err := os.MkdirTemp("", "dedup-control-")
	if err != nil {
		return "", fmt.Errorf("making a folder for the broken file: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	overlay, err := c.overlay(root, dir)
	if err != nil {
		return "", err
	}
	out, err := c.runTest(ctx, root, overlay, timeout)
	if ctx.Err() != nil {
		return "", context.Cause(ctx)
	}
	return c.judge(out, err)
}

// overlay writes the broken file and the toolchain's note of it.
func (c *control) overlay(root, dir string) (note string, err error) {
	file := filepath.Join(root, filepath.FromSlash(c.file))
	text, err := os.ReadFile(file)
	if err != nil {
		return "", fmt.Errorf("reading what is to be broken: %w", err)
	}
	broken, err := c.apply(string(text))
	if err != nil {
		return "", err
	}
	changed := filepath.Join(dir, filepath.Base(file))
	if err := os.WriteFile(changed, []byte(broken), 0o600); err != nil {
		return "", fmt.Errorf("writing the broken file: %w", err)
	}
	b, err := json.Marshal(map[string]map[string]string{"Replace": {file: changed}})
	if err != nil {
		return "", fmt.Errorf("writing the overlay: %w", err)
	}
	note = filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(note, b, 0o600); err != nil {
		return "", fmt.Errorf("writing the overlay: %w", err)
	}
	return note, nil
}

// apply makes the changes; a text that is not there exactly once has moved, and
// the control with it.
func (c *control) apply(text string) (string, error) {
	for _, ch := range c.changes {
		if n := strings.Count(text, ch.old); n != 1 {
			return "", fmt.Errorf("%s has %q %d times, and not once: update this mutant in integration/mutation/table_*.go", c.file, ch.old, n)
		}
		text = strings.Replace(text, ch.old, ch.new, 1)
	}
	return text, nil
}

func (c *control) runTest(ctx context.Context, root, overlay string, timeout time.Duration) (string, error) {
	// Each part of a test's path for itself: go test splits at the slash.
	parts := strings.Split(c.test, "/")
	for i := range parts {
		parts[i] = "^" + regexp.QuoteMeta(parts[i]) + "$"
	}
	tags := "tools"
	if c.in == crash {
		tags += ",faultpoints"
	}
	args := []string{"test", "-tags", tags, "-vet=off", "-count=1", "-parallel=6", "-timeout", timeout.String(), "-run", strings.Join(parts, "/")}
	if c.in == integration {
		args = append(args, "-overlay=") // only the program that the test builds is broken, so the test compiles once
	}
	cmd := exec.CommandContext(ctx, "go", append(args, c.in)...)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.Dir = root
	cmd.Env = append(os.Environ(), "GOFLAGS="+strings.TrimSpace(os.Getenv("GOFLAGS")+" -overlay="+overlay),
		program.EnvDir+"="+filepath.Dir(overlay)) // each mutant has its own binary
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	err := cmd.Run()
	return out.String(), err
}

// judge tells a test that caught the fault from one that passed, one that failed
// for another reason, and a product that does not build.
func (c *control) judge(out string, failed error) (said string, err error) {
	top, _, _ := strings.Cut(c.test, "/")
	says := line(out, regexp.MustCompile(c.says).FindStringIndex(out))
	switch {
	case failed == nil && !strings.Contains(out, "no tests to run"):
		return "", errors.New("the test passed")
	case !strings.Contains(out, "--- FAIL: "+top):
		return "", fmt.Errorf("the test did not run: %w\n%s", failed, tail(out))
	case says == "":
		return "", fmt.Errorf("the test failed, but did not say %q:\n%s", c.says, tail(out))
	}
	return says, nil
}

// line is the whole of the line in which a match begins; at is nil where there is
// none.
func line(out string, at []int) string {
	if at == nil {
		return ""
	}
	from := strings.LastIndexByte(out[:at[0]], '\n') + 1
	text, _, _ := strings.Cut(out[from:], "\n")
	return strings.Join(strings.Fields(text), " ")
}

func tail(out string) string {
	const shown = 4 << 10
	return out[max(0, len(out)-shown):]
}
