package main

import (
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"dedupledger/bench/traffic"
)

// What is measured, apart from the number of messages.
const (
	partitions = traffic.Partitions
	scopes     = traffic.Scopes
	valueSize  = traffic.ValueSize
	batch      = 2000 // records per poll and transaction of the copy

	defaultSessions = 2 // leaves processor.sessions unset
)

type options struct {
	messages int64
	repeat   int
	sessions int
	only     []string
	output   string        // text, json
	replay   bool          // measure dedup replay instead
	batches  bool          // measure the split stage instead
	imports  int64         // measure the import of files with this many documents instead
	rows     int64         // measure the filter on a ledger of this size instead
	months   int64         // that hold those rows
	buffers  string        // shared_buffers; "" follows -rows
	rate     int           // of messages that come during phase outage, a second
	away     time.Duration // PostgreSQL, in phase outage
	commit   time.Duration // measure one filter against several with commits this slow instead
	filters  int           // that many
	program  string        // "": built from the checkout
	profile  string        // file of the CPU profile; its allocations go to FILE.allocs
}

func allPhases() []string { return append(usualPhases(), titleOutage) }

// usualPhases leave out outage, which stops services and fills a topic of its own each time.
func usualPhases() []string { return []string{titleFilter, titleCopy} }

// parse reads the command line. What is wrong has been written to w.
func parse(args []string, w io.Writer) (*options, error) {
	o := &options{}
	f := flag.NewFlagSet("bench", flag.ContinueOnError)
	f.SetOutput(w)
	f.Int64Var(&o.messages, "messages", 2_000_000, "how many `messages` the topic is filled with")
	f.IntVar(&o.repeat, "repeat", 3, "how many `times` all is measured")
	f.IntVar(&o.sessions, "sessions", defaultSessions, "client `sessions` of filter and copy")
	f.StringVar(&o.output, "o", "text", "`format` of the report: text or json")
	f.BoolVar(&o.replay, "replay", false, "measure only dedup replay, over a tenth of the messages and over all")
	f.BoolVar(&o.batches, "batches", false, "measure only the split stage against the same documents sent singly")
	f.Int64Var(&o.imports, "import", 0, "measure only dedup import against the filter, once, on files with this many `documents`")
	f.Int64Var(&o.rows, "rows", 0, "measure only the filter on a ledger with this many `rows`, against an empty one")
	f.Int64Var(&o.months, "months", 1, "with -rows: the number of `months`, up to the current one, that hold them")
	f.DurationVar(&o.commit, "slow-commits", 0, "measure only one filter against -filters on one scope, while each commit takes this `long`")
	f.IntVar(&o.filters, "filters", 3, "with -slow-commits: the `number` of filters")
	f.StringVar(&o.program, "program", "", "measure this `file`, such as a release, instead of the checkout")
	f.StringVar(&o.buffers, "buffers", "", "PostgreSQL's shared_buffers, a `size` (default: what dedup doctor asks for)")
	f.StringVar(&o.profile, "profile", "", "run the filter inside this process and write its CPU profile to `FILE`, its allocations to FILE.allocs")
	f.IntVar(&o.rate, "rate", 2000, "phase outage: `messages` a second that come all along; fewer than are filtered")
	f.DurationVar(&o.away, "away", time.Minute, "phase outage: for how `long` PostgreSQL is stopped")
	phases := f.String("phases", strings.Join(usualPhases(), ","), "which `phases` to run, of "+strings.Join(allPhases(), ",")+"; ratios need both of theirs")
	if err := f.Parse(args); err != nil {
		return nil, err
	}
	o.only = strings.Split(*phases, ",")
	if err := o.check(f.Args()); err != nil {
		fmt.Fprintln(w, "bench:", err)
		return nil, err
	}
	return o, nil
}

func (o *options) check(rest []string) error {
	switch {
	case len(rest) > 0:
		return fmt.Errorf("unknown argument %q", rest[0])
	case o.messages < 10*batch:
		return fmt.Errorf("-messages %d: at least %d, or start and end outweigh the rest", o.messages, 10*batch)
	case o.rows < 0 || o.months < 1:
		return fmt.Errorf("-rows %d -months %d: at least 0 rows and 1 month", o.rows, o.months)
	case o.commit < 0 || o.filters < 2 || o.filters*o.sessions > scopes && o.commit > 0:
		return fmt.Errorf("-slow-commits %s -filters %d: a positive time, and at least 2 filters with at most %d sessions in all", o.commit, o.filters, scopes)
	case o.repeat < 1:
		return fmt.Errorf("-repeat %d: at least 1", o.repeat)
	case o.rate < 1:
		return fmt.Errorf("-rate %d: at least 1", o.rate)
	case o.away < time.Second || o.away > time.Hour:
		return fmt.Errorf("-away %s: 1s to 1h", o.away)
	case o.sessions < 1 || o.sessions > scopes:
		return fmt.Errorf("-sessions %d: 1 to %d, or some have no scope", o.sessions, scopes)
	case o.output != "text" && o.output != "json":
		return fmt.Errorf("-o %q: text or json", o.output)
	}
	for _, p := range o.only {
		if !slices.Contains(allPhases(), p) {
			return fmt.Errorf("-phases: %q is none of %s", p, strings.Join(allPhases(), ","))
		}
	}
	return nil
}
