package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"dedupledger/internal/dev/devservices"
)

// job is a sequence to run, and its result.
type job struct {
	name     string
	sequence sequence
	result
}

// campaign runs sequences on its workers.
type campaign struct {
	idle    chan *worker
	out     io.Writer
	logs    string        // directory for the trace of each job, or ""
	shorten time.Duration // per failed sequence
	limit   time.Duration // after which no further sequence begins, or 0
	noRedis bool
	split   bool
	steady  *steadyOptions // nil outside the steady mode
}

func (c *campaign) hire(ctx context.Context, services *devservices.Services, program string, workers int) error {
	c.idle = make(chan *worker, workers)
	var g errgroup.Group
	for range workers {
		g.Go(func() error {
			w, err := newWorker(ctx, services, program, c.steady)
			c.idle <- w
			return err
		})
	}
	return g.Wait()
}

func (c *campaign) execute(ctx context.Context, q sequence, trace io.Writer) result {
	w := <-c.idle
	defer func() { c.idle <- w }()
	w.noRedis, w.split = c.noRedis, c.split
	return w.execute(ctx, q, trace)
}

// conduct runs the jobs, and prints a summary and the failed sequences.
func (c *campaign) conduct(ctx context.Context, jobs []*job) error {
	began, counts := time.Now(), map[string]int{}
	var (
		g      errgroup.Group
		mu     sync.Mutex
		done   int
		failed []*job
	)
	g.SetLimit(cap(c.idle))
	for _, j := range jobs {
		if c.limit > 0 && time.Since(began) > c.limit {
			fmt.Fprintf(c.out, "the time is up: continue with %s\n", j.name)
			break
		}
		g.Go(func() error {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			var trace bytes.Buffer
			if j.result = c.execute(ctx, j.sequence, &trace); ctx.Err() != nil {
				return ctx.Err() // interrupted, which is no verdict on the sequence
			}
			mu.Lock()
			defer mu.Unlock()
			for name, n := range j.counts {
				counts[name] += n
			}
			outcome := "passed"
			if done++; j.err != nil {
				failed, outcome = append(failed, j), fmt.Sprintf("FAILED at %v\n    %s", j.err, j.sequence[:j.steps])
			}
			fmt.Fprintf(c.out, "[%d/%d] %s %s\n", done, len(jobs), j.name, outcome)
			if c.logs == "" {
				return nil
			}
			return os.WriteFile(filepath.Join(c.logs, j.name+".log"), trace.Bytes(), 0o600)
		})
	}
	err := g.Wait()
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		fmt.Fprintf(c.out, "%7d %s\n", counts[name], name)
	}
	fmt.Fprintf(c.out, "%d sequences in %s, %d failed\n", done, time.Since(began).Round(time.Second), len(failed))
	for _, j := range failed {
		c.report(ctx, j)
	}
	if err == nil && len(failed) > 0 {
		err = fmt.Errorf("%d of %d sequences failed", len(failed), done)
	}
	return err
}

// report prints the shortest sequence found that has the same kind of violation.
func (c *campaign) report(ctx context.Context, j *job) {
	steps := j.sequence[:j.steps]
	causes := map[string]error{steps.String(): j.err}
	if want, is := errors.AsType[*violation](j.err); is && c.shorten > 0 {
		limit, cancel := context.WithTimeout(ctx, c.shorten)
		defer cancel()
		var mu sync.Mutex
		steps = shorten(limit, steps, cap(c.idle), func(q sequence) bool {
			err := c.execute(ctx, q, io.Discard).err
			mu.Lock()
			defer mu.Unlock()
			causes[q.String()] = err
			got, is := errors.AsType[*violation](err)
			return is && got.kind == want.kind
		})
	}
	fmt.Fprintf(c.out, "%s failed at %v\n    RUN='%s'\n", j.name, causes[steps.String()], steps)
}
