// Command commands times the jobs of jobs.txt on a small hub and on one of ten times its size:
//
//	go run ./bench/commands [-tenants 10] [-records 300] [-only REGEXP] [-v]
//
// See ../README.md.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"regexp"
	"syscall"

	"dedupledger/internal/dev/rig"
)

const (
	growth       = 10
	leastTenants = 10  // jobs.txt names them
	leastRecords = 100 // so that each tenant has every kind of item
)

type options struct {
	tenants int
	records int // of each tenant
	binary  string
	only    *regexp.Regexp
	hold    *regexp.Regexp
	verbose bool
}

func main() { os.Exit(start()) }

func start() int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	var o options
	flag.IntVar(&o.tenants, "tenants", 10, "the `number` of tenants of the small hub")
	flag.IntVar(&o.records, "records", 300, "the `number` of records of each tenant")
	flag.StringVar(&o.binary, "binary", "", "measure this `program` instead of building one")
	flag.BoolVar(&o.verbose, "v", false, "show the large hub's output, and its statements that read most")
	flag.Func("only", "of the jobs that change nothing, run only those that match this `regexp`", compileInto(&o.only))
	flag.Func("hold", "keep the hubs until Ctrl-C, before the first job that matches this `regexp`", compileInto(&o.hold))
	flag.Parse()
	if flag.NArg() > 0 || o.tenants < leastTenants || o.records < leastRecords {
		say("write at least -tenants %d and -records %d, and no arguments", leastTenants, leastRecords)
		return 2
	}

	if err := run(ctx, o); err != nil {
		say("%v", err)
		return 1
	}
	return 0
}

func compileInto(target **regexp.Regexp) func(string) error {
	return func(text string) (err error) {
		*target, err = regexp.Compile(text)
		return err
	}
}

func say(format string, args ...any) { fmt.Fprintf(os.Stderr, "bench/commands: "+format+"\n", args...) }

func run(ctx context.Context, o options) (err error) {
	jobs, err := parseJobs(jobsFile)
	if err != nil {
		return err
	}
	s, err := rig.NewStage(ctx, o.binary, say)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()

	small, err := newHub(ctx, s, "small", o.tenants, o.records)
	if err != nil {
		return err
	}
	defer small.Remove(ctx)
	large, err := newHub(ctx, s, "large", o.tenants*growth, o.records)
	if err != nil {
		return err
	}
	defer large.Remove(ctx)

	for _, h := range []*hub{small, large} {
		say("sending %d records of %d tenants", h.tenants*h.records, h.tenants)
		if err := h.fill(ctx); err != nil {
			return err
		}
	}
	return compare(ctx, jobs, small, large, o)
}

// compare runs each job on both hubs in turn, so that a change in the machine's speed affects them alike.
func compare(ctx context.Context, jobs []job, small, large *hub, o options) error {
	printHeading()
	failed := 0
	for _, j := range jobs {
		if o.hold != nil && o.hold.MatchString(j.title()) {
			say("holding until Ctrl-C:\n%s\n%s", small.describe(), large.describe())
			<-ctx.Done()
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if o.only != nil && j.runs > 1 && !o.only.MatchString(j.title()) {
			continue
		}

		onSmall, errSmall := small.measure(ctx, j)
		onLarge, errLarge := large.measure(ctx, j)
		if err := errors.Join(errSmall, errLarge); err != nil {
			if j.words[0] == "step" { // later jobs build on it
				return fmt.Errorf("%s failed: %w", j.title(), err)
			}
			failed++
			say("%s failed: %v", j.title(), err)
			continue
		}
		printRow(j, onSmall, onLarge)
		if o.verbose {
			say("%.600s\n%s", onLarge.output, onLarge.statements)
		}
	}
	if failed > 0 {
		return fmt.Errorf("%d jobs failed", failed)
	}
	return nil
}
