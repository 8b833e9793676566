package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/dev/released"
	"dedupledger/internal/dev/rig"
)

// peersCommand selects the comparison with Bento and Kafka Streams.
const peersCommand = "peers"

// These workloads time single messages instead of a backlog.
const (
	latencyWorkload = "latency"
	floodWorkload   = "flood"
)

// rowsWorkload drains a backlog into a large ledger.
const rowsWorkload = "rows"

type peerOptions struct {
	workloads    []workload
	lanes        []lane
	also         []string // other builds, as rig.FindBinary takes them
	repeat       int
	sessions     int
	program      string // "": built from the checkout
	warmUp       int64  // records
	killRecords  int64
	otherRecords int64
	rows         int64 // of that workload's ledger; 0 if it is not chosen
	latencyFor   time.Duration
	latency      bool   // measure it
	flood        int64  // records of that workload; 0 if it is not chosen
	built        string // directory of the built peers
	chart        string
}

func parsePeers(args []string, w io.Writer) (*peerOptions, error) {
	o := &peerOptions{}
	var workloadNames, laneNames []string
	for _, load := range allWorkloads(0, 0, 0) {
		workloadNames = append(workloadNames, load.name)
	}
	workloadNames = append(workloadNames, rowsWorkload, latencyWorkload, floodWorkload)
	for _, l := range allLanes() {
		laneNames = append(laneNames, l.name)
	}
	laneNames = append(laneNames, releaseLane)
	f := flag.NewFlagSet(peersCommand, flag.ContinueOnError)
	f.SetOutput(w)
	base := f.Int64("messages", 1_000_000, "`records` of the workloads base, resends, hub, topic, clock, avro, debezium and flood")
	kill := f.Int64("kill-messages", 200_000, "`records` of the kill workload")
	other := f.Int64("other-messages", 300_000, "`records` of each other workload; large has a thirtieth")
	rows := f.Int64("rows", 10_000_000, "`number` of rows in the ledger of the rows workload")
	f.Int64Var(&o.warmUp, "warm-up", 500_000, "`records` of an untimed first run of the filter; 0 if the broker is warm")
	f.StringVar(&o.program, "program", "", "measure this `file` instead of the checkout")
	subset(f, "workloads", workloadNames, &workloadNames)
	subset(f, "lanes", laneNames, &laneNames)
	f.Func("also", "another `build` of dedup to compare: "+rig.BinaryNames+"; may be repeated", func(name string) error {
		o.also = append(o.also, name)
		return nil
	})
	f.IntVar(&o.repeat, "repeat", 3, "`runs` of each lane; kill runs once")
	f.IntVar(&o.sessions, "sessions", defaultSessions, "the filter's `sessions`")
	f.DurationVar(&o.latencyFor, "latency-for", 10*time.Second, "`duration` of a latency run")
	f.StringVar(&o.built, "peers", "bin/peers", "`directory` of the built peers")
	f.StringVar(&o.chart, "chart", "bin/peers.svg", "`file` for the chart of the base workload")
	if err := f.Parse(args); err != nil {
		return nil, err
	}
	switch {
	case f.NArg() > 0:
		return nil, fmt.Errorf("unknown argument %q", f.Arg(0))
	case min(*base, *kill, *other) < 10*batch:
		return nil, fmt.Errorf("a workload needs at least %d records", 10*batch)
	case *rows < 1 || o.warmUp != 0 && o.warmUp < 10*batch:
		return nil, fmt.Errorf("-rows must be at least 1, and -warm-up 0 or at least %d", 10*batch)
	case o.repeat < 1 || o.latencyFor < time.Second:
		return nil, errors.New("-repeat must be at least 1 and -latency-for at least 1s")
	case o.sessions < 1 || o.sessions > partitions:
		return nil, fmt.Errorf("-sessions must be 1 to %d", partitions)
	}
	o.killRecords = *kill
	o.otherRecords = *other
	o.workloads = slices.DeleteFunc(allWorkloads(*base, *kill, *other), func(w workload) bool { return !slices.Contains(workloadNames, w.name) })
	o.lanes = slices.DeleteFunc(allLanes(), func(l lane) bool { return !slices.Contains(laneNames, l.name) })
	if slices.Contains(laneNames, releaseLane) {
		o.also = append(o.also, released.Last().Version)
	}
	o.latency = slices.Contains(workloadNames, latencyWorkload)
	if slices.Contains(workloadNames, floodWorkload) {
		o.flood = *base
	}
	if slices.Contains(workloadNames, rowsWorkload) {
		o.rows = *rows
	}
	return o, nil
}

// subset defines a flag that chooses names out of all. Their present value is the default.
func subset(f *flag.FlagSet, name string, all []string, names *[]string) {
	usual := "all"
	if len(*names) < len(all) {
		usual = strings.Join(*names, ",")
	}
	f.Func(name, "a `list` out of "+strings.Join(all, ",")+" (default "+usual+")", func(list string) error {
		*names = strings.Split(list, ",")
		for _, n := range *names {
			if !slices.Contains(all, n) {
				return fmt.Errorf("unknown name %q", n)
			}
		}
		return nil
	})
}

// runPeers prints each workload's table as soon as it is complete. A failed lane
// does not stop the others, but fails the command.
func runPeers(ctx context.Context, args []string) (err error) {
	o, err := parsePeers(args, os.Stderr)
	if errors.Is(err, flag.ErrHelp) {
		return nil
	}
	if err != nil {
		return err
	}
	s, builds, err := newStageWith(ctx, &options{sessions: o.sessions, program: o.program, rows: o.rows}, o.also)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	for n, b := range builds {
		o.lanes = append(o.lanes, buildLane(b, n))
	}
	if err := s.warmUp(ctx, o.warmUp); err != nil {
		return fmt.Errorf("warming up the broker: %w", err)
	}
	var failures []error
	results := map[string][]laneResult{}
	for _, w := range o.workloads {
		if results[w.name], err = s.takeTurns(ctx, o, w); err != nil {
			return fmt.Errorf("workload %s: %w", w.name, err)
		}
		printTable(os.Stdout, w, results[w.name])
		failures = append(failures, w.checkMemory(results[w.name]))
		for _, r := range results[w.name] {
			if r.err != nil {
				failures = append(failures, fmt.Errorf("%s failed in workload %s", r.name, w.name))
			}
		}
		if base := results[baseWorkload]; base != nil {
			failures = append(failures, os.WriteFile(o.chart, chart(o.workloads[0], base, results[killWorkload], o.killRecords), 0o644))
		}
	}
	if o.rows > 0 {
		failures = append(failures, s.compareOnRows(ctx, o, builds))
	}
	if o.latency {
		failures = append(failures, s.compareLatency(ctx, o, builds))
	}
	if o.flood > 0 {
		failures = append(failures, s.compareFlood(ctx, o, builds))
	}
	return errors.Join(failures...)
}

// warmUp runs the filter once, or the broker's JIT compiler would take the CPU from whichever lane ran first.
func (s *stage) warmUp(ctx context.Context, records int64) error {
	if records == 0 {
		return nil
	}
	w := workload{name: "warmup", records: records, size: valueSize, resends: 1, scopes: scopes, alone: true}
	results, err := s.takeTurns(ctx, &peerOptions{lanes: allLanes(), repeat: 1}, w)
	if err != nil {
		return err
	}
	return results[0].err
}

// takeTurns runs the lanes in turn on the same raw topics. Each repetition starts with
// another lane.
func (s *stage) takeTurns(ctx context.Context, o *peerOptions, w workload) ([]laneResult, error) {
	s = s.sub(w.name)
	defer s.DropTopics(ctx, w.topicNames(s.raw)...)
	for _, name := range w.topicNames(s.raw) {
		if err := s.CreateTopic(ctx, name, w.partitions()); err != nil {
			return nil, err
		}
	}
	sums, err := s.fillWorkload(ctx, w)
	if err != nil {
		return nil, err
	}
	var results []laneResult
	for _, l := range o.lanes {
		if l.runs(w) {
			results = append(results, laneResult{lane: l})
		}
	}
	repeat := o.repeat
	if w.kills > 0 {
		repeat = 1
	}
	for n := range repeat {
		for i := range results {
			r := &results[(i+n)%len(results)]
			if r.err == nil {
				r.add(ctx, &trial{stage: s, load: w, sums: sums, built: o.built, label: fmt.Sprintf("%s-%d", r.name, n+1)})
			}
			if ctx.Err() != nil {
				return nil, context.Cause(ctx)
			}
		}
	}
	return results, nil
}

// sub returns a stage on the same services with its own raw topic and names.
func (s *stage) sub(name string) *stage {
	sub := *s
	sub.id += name
	sub.raw += name
	return &sub
}
