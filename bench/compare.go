package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"dedupledger/internal/dev/rig"
)

// compareCommand selects the comparison of builds; README.md has the method.
const compareCommand = "compare"

type compareOptions struct {
	bases     []string
	workloads []workload
	rounds    int
}

// defaultTenants is the number of tenants on a listed topic.
const defaultTenants = 200

func compareWorkloads(records, tenants int64) []workload {
	return []workload{
		{name: "header", records: records, size: valueSize, resends: 1, scopes: scopes},
		{name: "hub", records: records, size: 2048, resends: 1, scopes: scopes, extract: true},
		{name: "json", records: records, size: valueSize, resends: 1, scopes: 1, format: formatJSON},
		{name: "x12", records: records, size: 2048, resends: 1, scopes: scopes, extract: true, syntax: syntaxX12},
		{name: "ubl", records: records, size: 4096, resends: 1, scopes: scopes, extract: true, syntax: syntaxUBL},
		{name: "months", records: records, size: 2048, resends: 1, scopes: scopes, extract: true, syntax: syntaxInvoices, months: 7},
		{name: "channels", records: records, size: 2048, resends: 1, scopes: int64(len(channels)), extract: true, oneTenant: true},
		{name: "names", records: records, size: 2048, resends: 1, scopes: scopes, extract: true, named: true},
		{name: "aliases", records: records, size: 2048, resends: 1, scopes: scopes, extract: true, alias: true},
		{name: "resends", records: records, size: valueSize, resends: 9, scopes: scopes},
		{name: "clock", records: records, size: valueSize, resends: 1, scopes: 1, format: formatJSON, recordClock: true},
		{name: "listed", records: records, size: valueSize, resends: 1, scopes: tenants, format: formatJSON, listed: true},
		{name: "tenant-header", records: records, size: valueSize, resends: 1, scopes: tenants, format: formatJSON, listed: true, tenant: "header:tenant-id"},
		{name: "tenant-field", records: records, size: valueSize, resends: 1, scopes: tenants, format: formatJSON, listed: true, tenant: "/customer"},
		{name: "unlisted", records: records, size: valueSize, resends: 1, scopes: scopes, unlisted: true},
		{name: "invoices", records: records, size: 2048, resends: 1, scopes: scopes, extract: true, syntax: syntaxINVOIC},
	}
}

func parseCompare(args []string, w io.Writer) (*compareOptions, error) {
	o := &compareOptions{}
	var all []string
	for _, load := range compareWorkloads(0, defaultTenants) {
		all = append(all, load.name)
	}
	chosen := []string{"header", "hub", "json"}
	f := flag.NewFlagSet(compareCommand, flag.ContinueOnError)
	f.SetOutput(w)
	bases := f.String("base", "", "`builds` to compare the working tree with, separated by commas; each is "+rig.BinaryNames)
	records := f.Int64("records", 150_000, "`number` of records in each backlog")
	tenants := f.Int64("tenants", defaultTenants, "`number` of tenants on a listed topic")
	f.IntVar(&o.rounds, "rounds", 6, "how many `times` each backlog is drained")
	subset(f, "workloads", all, &chosen)
	if err := f.Parse(args); err != nil {
		return nil, err
	}
	o.bases = strings.Split(*bases, ",")
	switch {
	case f.NArg() > 0:
		return nil, fmt.Errorf("unknown argument %q", f.Arg(0))
	case slices.Contains(o.bases, ""):
		return nil, errors.New("-base (BASE in make) lacks a name: give " + rig.BinaryNames)
	case o.rounds < 2:
		return nil, fmt.Errorf("-rounds %d: a standard error needs at least 2", o.rounds)
	case *records < batch:
		return nil, fmt.Errorf("-records %d: at least %d", *records, batch)
	case *tenants < 1:
		return nil, fmt.Errorf("-tenants %d: at least 1", *tenants)
	}
	o.workloads = slices.DeleteFunc(compareWorkloads(*records, *tenants), func(w workload) bool { return !slices.Contains(chosen, w.name) })
	return o, nil
}

// runCompare prints each workload's table as soon as it is complete. A failed workload does not
// stop the others, but fails the command.
func runCompare(ctx context.Context, args []string) error {
	o, err := parseCompare(args, os.Stderr)
	if errors.Is(err, flag.ErrHelp) {
		return nil
	}
	if err != nil {
		return err
	}
	s, bases, err := newStageWith(ctx, &options{sessions: defaultSessions}, o.bases)
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	var failures []error
	for _, w := range o.workloads {
		c := comparison{load: w, builds: s.withWorkingTree(bases)}
		err := s.sub(w.name).compareBuilds(ctx, &c, o.rounds)
		if err == nil || ctx.Err() != nil && len(c.rounds) > 1 { // an interrupt keeps the finished rounds
			c.print(os.Stdout)
		}
		if ctx.Err() != nil {
			break
		}
		if err != nil {
			say("%s: %v", w.name, err)
			failures = append(failures, fmt.Errorf("workload %s failed", w.name))
		}
	}
	return errors.Join(append(failures, context.Cause(ctx), s.Close())...)
}

// compareBuilds fills the raw topic once, and adds the rounds to c.
func (s *stage) compareBuilds(ctx context.Context, c *comparison, rounds int) error {
	defer s.DropTopics(ctx, s.raw)
	if err := s.makeTopic(ctx, s.raw); err != nil {
		return err
	}
	distinct, err := s.fillWorkload(ctx, c.load)
	if err != nil {
		return err
	}
	for n := range rounds {
		began := time.Now()
		costs, err := s.round(ctx, c, n, len(distinct))
		if err != nil {
			return fmt.Errorf("round %d: %w", n+1, err)
		}
		c.rounds = append(c.rounds, costs)
		var totals []string
		for i, b := range c.builds {
			totals = append(totals, fmt.Sprintf("%s %.1f µs", b.Name, costs[i].cpu[cpuTotal]))
		}
		say("%s, round %d of %d: %s (%s)", c.load.name, n+1, rounds, strings.Join(totals, ", "), time.Since(began).Round(time.Second))
	}
	return nil
}

// round lets all builds drain the backlog at once, and checks their verdicts.
func (s *stage) round(ctx context.Context, c *comparison, n, distinct int) (costs []cost, err error) {
	var all []*instance
	for i, b := range c.builds {
		in := &instance{stage: s, build: b, workingTree: i == 0, names: rig.ID(fmt.Sprintf("%s_%d_%d", s.id, n, i))}
		defer in.remove(ctx)
		all = append(all, in)
	}
	first := n % len(all) // no build always starts first
	order := slices.Concat(all[first:], all[:first])
	began := time.Now()
	if err := together(ctx, order, c.load, (*instance).install); err != nil {
		return nil, err
	}
	say("%s, round %d: set up in %s, draining", c.load.name, n+1, time.Since(began).Round(time.Second))
	if err := together(ctx, order, c.load, (*instance).drain); err != nil {
		return nil, err
	}
	if err := together(ctx, order, c.load, (*instance).readVerdicts); err != nil {
		return nil, err
	}
	for _, in := range all {
		if err := all[0].verdicts.sameAs(in.verdicts); err != nil {
			return nil, fmt.Errorf("the working tree against %s: %w", in.build.Name, err)
		}
		costs = append(costs, in.cost)
	}
	return costs, all[0].verdicts.match(distinct, int(c.load.records)-distinct)
}

// together takes all instances through one step at the same time.
func together(ctx context.Context, all []*instance, w workload, step func(*instance, context.Context, workload) error) error {
	g, ctx := errgroup.WithContext(ctx)
	for _, in := range all {
		g.Go(func() error {
			if err := step(in, ctx, w); err != nil {
				return fmt.Errorf("%s: %w", in.build.Name, err)
			}
			return nil
		})
	}
	return g.Wait()
}
