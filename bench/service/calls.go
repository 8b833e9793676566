package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"dedupledger/internal/dev/rig"
)

// callOptions choose what the phase "calls" measures.
type callOptions struct {
	rates []int
	cases []callCase
	bases []string // other builds
}

func (o *callOptions) setRates(list string) error {
	o.rates = nil
	for text := range strings.SplitSeq(list, ",") {
		rate, err := strconv.Atoi(text)
		if err != nil || rate < 4 {
			return fmt.Errorf("%q is not a number of at least 4", text)
		}
		o.rates = append(o.rates, rate)
	}
	return nil
}

func (o *callOptions) setCases(list string) error {
	all := callCases()
	o.cases = nil
	for name := range strings.SplitSeq(list, ",") {
		i := slices.IndexFunc(all, func(c callCase) bool { return c.name == name })
		if i < 0 {
			return fmt.Errorf("no case %q", name)
		}
		o.cases = append(o.cases, all[i])
	}
	return nil
}

func (o *callOptions) addBase(name string) error {
	o.bases = append(o.bases, name)
	return nil
}

// series is the calls of one case to one build.
type series struct {
	callCase
	side
	hub *hub // nil for the bare handler
}

// figures are what a series has measured at one rate.
type figures struct {
	took             latencies
	server, postgres time.Duration // CPU
	cached           float64
}

// singleCalls measures each case of each build, and the bare handler, in turns. All calls name their attempt.
func singleCalls(ctx context.Context, s *stage, o options) error {
	builds := []rig.Binary{{Name: "this build"}}
	for _, name := range o.calls.bases {
		base, err := rig.FindBinary(ctx, name)
		if err != nil {
			return err
		}
		builds = append(builds, base)
	}
	var hubs []*hub
	for n, b := range builds {
		h, err := s.startHub(ctx, n, b)
		if err != nil {
			return err
		}
		defer h.Remove(ctx)
		hubs = append(hubs, h)
	}

	all, err := s.warmSeries(ctx, o, hubs)
	if err != nil {
		return err
	}
	syscall.Sync() // or commits wait for what the builds have written

	order := make([]int, len(all))
	for i := range order {
		order[i] = i
	}
	for _, rate := range o.calls.rates {
		say("single calls at %d a second, %s of each", rate, o.lasts)
		measured := make([]figures, len(all))
		for left := o.lasts; left > 0; left -= turn {
			for _, i := range order {
				s.wires.hangUp()
				if err := all[i].takeTurn(ctx, rate/all[i].slower, min(turn, left), &measured[i]); err != nil {
					return err
				}
			}
			slices.Reverse(order) // a turn suffers from what the one before it has left to do
		}
		if err := printCalls(rate, all, measured); err != nil {
			return err
		}
	}
	return nil
}

// warmSeries returns the bare handler's series and then the others, each after its first calls.
func (s *stage) warmSeries(ctx context.Context, o options, hubs []*hub) ([]*series, error) {
	calls := 0
	for _, rate := range o.calls.rates {
		calls += int(o.lasts.Seconds() * float64(rate))
	}

	all := []*series{{title: "A bare SET NX", slower: 1, send: s.askBare(bareSet)}}
	for _, c := range o.calls.cases {
		for _, h := range hubs {
			send := func(ctx context.Context, n int) error { return s.call(ctx, h, c.subject(n), c.status) }
			all = append(all, &series{callCase: c, send: send, hub: h})
		}
	}

	say("registering what will be repeated, and warming up")
	for _, one := range all {
		if one.prepare != nil {
			if err := one.prepare(ctx, s, one.hub, poolRequests+calls/one.slower); err != nil {
				return nil, err
			}
		}
		if err := one.fillPools(ctx); err != nil {
			return nil, err
		}
	}
	<-time.After(settling)
	return all, nil
}

// takeTurn adds one turn to f. Its CPU includes the counting that follows the last answer.
func (one *series) takeTurn(ctx context.Context, rate int, lasts time.Duration, f *figures) error {
	if one.hub == nil {
		took, err := one.ask(ctx, rate, lasts)
		f.took = append(f.took, took...)
		return err
	}

	before, err := one.hub.usage(ctx)
	if err != nil {
		return err
	}
	took, err := one.ask(ctx, rate, lasts)
	if err != nil {
		return err
	}
	if err := one.hub.awaitCounts(ctx); err != nil {
		return err
	}
	after, err := one.hub.usage(ctx)
	if err != nil {
		return err
	}

	f.took = append(f.took, took...)
	f.server += after.server - before.server
	f.cached += after.cached - before.cached
	f.postgres += after.postgres - before.postgres
	return nil
}

func printCalls(rate int, all []*series, measured []figures) error {
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "Call\tA second\tp50, ms\tp99, ms\tp99 ÷ bare\tBuild\tOwn CPU, µs\tPostgreSQL's, µs\tBy Redis")
	for i, one := range all {
		f := &measured[i]
		slices.Sort(f.took)
		ratio := float64(f.took.at(.99)) / float64(measured[0].took.at(.99))
		fmt.Fprintf(w, "%s\t%d\t%.2f\t%.2f\t%.1f\t", one.title, rate/one.slower, ms(f.took.at(.5)), ms(f.took.at(.99)), ratio)
		if one.hub == nil {
			fmt.Fprintln(w, "\t\t\t")
			continue
		}

		calls := int64(len(f.took))
		postgres := "not measured"
		if f.postgres > 0 {
			postgres = fmt.Sprint(f.postgres.Microseconds() / calls)
		}
		fmt.Fprintf(w, "%s\t%d\t%s\t%.0f%%\n", one.hub.name, f.server.Microseconds()/calls, postgres, 100*f.cached/float64(calls))
	}
	fmt.Fprintln(w)
	return w.Flush()
}
