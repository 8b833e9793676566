package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
)

func main() { os.Exit(start()) }

func start() int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if len(os.Args) > 1 && os.Args[1] == copyCommand {
		return exit(runCopy(ctx, os.Args[2:]))
	}
	if len(os.Args) > 1 && os.Args[1] == peersCommand {
		return exit(runPeers(ctx, os.Args[2:]))
	}
	if len(os.Args) > 1 && os.Args[1] == compareCommand {
		return exit(runCompare(ctx, os.Args[2:]))
	}
	o, err := parse(os.Args[1:], os.Stderr)
	if err != nil {
		if errors.Is(err, flag.ErrHelp) {
			return 0
		}
		return 2
	}
	return exit(bench(ctx, o))
}

func exit(err error) int {
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		return 1
	}
	return 0
}

// say tells of progress; stdout is for the report.
func say(format string, args ...any) {
	fmt.Fprintf(os.Stderr, "bench: "+format+"\n", args...)
}

// bench runs all repetitions and prints what they came to.
func bench(ctx context.Context, o *options) (err error) {
	s, err := newStage(ctx, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if o.replay {
		return s.runReplay(ctx)
	}
	if o.commit > 0 {
		return s.runSlowCommits(ctx)
	}
	if o.imports > 0 {
		return s.runImport(ctx)
	}
	if o.batches {
		return s.runBatches(ctx)
	}
	if o.rows > 0 {
		return s.runLarge(ctx)
	}
	if s.chosen(titleFilter) || s.chosen(titleCopy) {
		if err := s.fill(ctx); err != nil {
			return err
		}
		defer s.DropTopics(ctx, s.raw)
	}
	report := newReport(o, s.surroundings(ctx))
	for i := range o.repeat {
		say("repetition %d of %d", i+1, o.repeat)
		r, err := s.repetition(ctx, i+1)
		if err != nil {
			return err
		}
		report.Runs = append(report.Runs, r)
	}
	return report.print(os.Stdout, o.output)
}

// repetition runs the chosen phases once, one after the other.
func (s *stage) repetition(ctx context.Context, n int) (run, error) {
	r := run{}
	for _, p := range s.phases() {
		if !s.chosen(p.name) {
			continue
		}
		s.checkpoint(ctx)
		f, err := p.measure(ctx, n)
		if err != nil {
			return nil, fmt.Errorf("phase %s: %w", p.name, err)
		}
		say("%-8s %8.0f msg/s  %s", p.name, f.PerSecond, f.details())
		r[p.name] = f
	}
	return r, nil
}

// phase is one way to take the messages.
type phase struct {
	name    string
	measure func(ctx context.Context, n int) (figures, error)
}

func (s *stage) phases() []phase {
	return []phase{{titleFilter, s.filter}, {titleCopy, s.copy}, {titleOutage, s.outage}}
}
