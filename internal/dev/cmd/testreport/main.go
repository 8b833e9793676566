// Command testreport reads the events of go test -json. It prints progress, each failure at once,
// and last the slowest tests, the start of each failure again and the numbers of tests that passed and
// failed. It appends "PACKAGE TEST" for each passed test to the file that DEDUP_TEST_PASSED names.
package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"time"
)

const (
	progressEvery = 15 * time.Second
	slowestShown  = 20
	repeatedLines = 60
)

type event struct {
	Time                          time.Time
	Action, Package, Test, Output string
	Elapsed                       float64
}

type report struct {
	out, names io.Writer
	verbose    bool
	packages   int

	running              map[string]map[string][]byte // output by package and test; "" is the package's own
	explained            map[string]bool              // packages with a failed test
	seconds              map[string]float64           // by "PACKAGE TEST"
	failures             strings.Builder              // repeated for whoever sees only the end of a log
	done, passed, failed int
	shown                time.Time
}

func main() {
	r := report{out: os.Stdout}
	flag.BoolVar(&r.verbose, "v", false, "print the output of all tests")
	flag.IntVar(&r.packages, "packages", 0, "how many packages will run")
	flag.Parse()
	var err error
	if r.names, err = os.OpenFile(cmp.Or(os.Getenv("DEDUP_TEST_PASSED"), os.DevNull), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600); err == nil { //nolint:gosec // the developer names the file
		err = r.read(os.Stdin)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "testreport:", err)
		os.Exit(1)
	}
}

// read leaves the exit code for failed tests to go test.
func (r *report) read(in io.Reader) error {
	r.running, r.explained = map[string]map[string][]byte{}, map[string]bool{}
	r.seconds = map[string]float64{}
	for events := json.NewDecoder(in); events.More(); {
		var e event
		if err := events.Decode(&e); err != nil {
			return fmt.Errorf("reading go test's events: %w", err)
		}
		r.take(e)
	}
	r.printSlowest()
	fmt.Fprint(r.out, r.failures.String())
	fmt.Fprintf(r.out, "%d passed, %d failed\n", r.passed, r.failed)
	if r.passed+r.failed == 0 {
		return errors.New("no test ran")
	}
	return nil
}

func (r *report) take(e event) {
	test, _, subtest := strings.Cut(e.Test, "/")
	ended := e.Action == "pass" || e.Action == "fail" || e.Action == "skip"
	if ended && test != "" { // a test's own time leaves out its parallel subtests
		name := e.Package + " " + test
		r.seconds[name] = max(r.seconds[name], e.Elapsed)
	}

	switch {
	case e.Action == "start":
		r.running[e.Package], r.shown = map[string][]byte{}, e.Time
	case e.Output != "" && (r.verbose || r.running[e.Package] == nil): // the compiler's has no package
		fmt.Fprint(r.out, e.Output)
	case e.Output != "" && !strings.HasPrefix(e.Output, "=== ") && !strings.HasPrefix(e.Output, "--- PASS"):
		r.running[e.Package][test] = append(r.running[e.Package][test], e.Output...)
	case ended && test == "":
		r.endPackage(e)
	case e.Action == "skip":
		fmt.Fprintln(r.out, "skipped", e.Package, e.Test)
	case ended && !subtest:
		r.endTest(e)
	}
	if e.Time.Sub(r.shown) >= progressEvery {
		r.progress(e, "...  %s, %d tests so far", e.Package, r.passed+r.failed)
	}
}

func (r *report) endTest(e event) {
	if e.Action == "pass" {
		r.passed++
		fmt.Fprintln(r.names, e.Package, e.Test)
	} else {
		r.failed++
		r.explained[e.Package] = true
		r.printFailure(e.Package+" "+e.Test, r.running[e.Package][e.Test])
	}
	delete(r.running[e.Package], e.Test)
}

func (r *report) printFailure(name string, output []byte) {
	fmt.Fprintf(r.out, "%s", output)

	lines := slices.Collect(strings.Lines(string(output)))
	start := lines[:min(len(lines), repeatedLines)]
	fmt.Fprintf(&r.failures, "failed %s:\n%s", name, strings.Join(start, ""))
}

func (r *report) endPackage(e event) {
	result := "ok"
	if e.Action == "fail" {
		result = "FAIL"
		for test, output := range r.running[e.Package] {
			r.printFailure(strings.TrimSpace(e.Package+" "+test), output)
		}
		if !r.explained[e.Package] { // a build error, a timeout or a leak
			r.failed++
		}
	}
	r.done++
	r.progress(e, "%-4s %s %.1fs", result, e.Package, e.Elapsed)
	delete(r.running, e.Package)
}

func (r *report) printSlowest() {
	names := slices.SortedFunc(maps.Keys(r.seconds), func(a, b string) int {
		return cmp.Or(cmp.Compare(r.seconds[b], r.seconds[a]), cmp.Compare(a, b))
	})
	if len(names) > 0 {
		fmt.Fprintln(r.out, "slowest tests:")
	}
	for _, name := range names[:min(len(names), slowestShown)] {
		fmt.Fprintf(r.out, "%7.1fs %s\n", r.seconds[name], name)
	}
}

func (r *report) progress(e event, format string, args ...any) {
	r.shown = e.Time
	fmt.Fprintf(r.out, "[%d/%d] %s\n", r.done, r.packages, fmt.Sprintf(format, args...))
}
