// Command service measures `dedup serve` on real Redis and PostgreSQL, which it
// starts itself, and bare round trips behind the same HTTP stack, in one run:
//
//	go run ./bench/service [-for 20s] [-new 500] [-seen 2000] [-keys 20000] [-phases new,fast]
//
// Requests at a fixed rate are sent when they are due, whether those before have
// been answered or not (open loop), and their time counts from when they were due.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"dedupledger/internal/dev/rig"
)

type options struct {
	only     []string // names of phases
	lasts    time.Duration
	newRate  int // requests a second, each of a key of its own
	seenRate int
	keys     int // registered by /batch, then asked about again
	batch    int // items of one request
	batchers int // callers of /batch at a time
	oneScope int // callers of one scope
	rows     int // of the ledger that is searched
	binary   string
	calls    callOptions
}

func main() { os.Exit(start()) }

func start() int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	o := options{batch: 1000, batchers: 4, oneScope: 64}
	flag.DurationVar(&o.lasts, "for", 20*time.Second, "how `long` each rate is kept")
	flag.IntVar(&o.newRate, "new", 500, "NEW `requests` a second")
	flag.IntVar(&o.seenRate, "seen", 2000, "SEEN and fast NEW `requests` a second")
	flag.IntVar(&o.keys, "keys", 100_000, "how many `keys` go through /batch")
	flag.IntVar(&o.rows, "rows", 10_000_000, "how many `rows` the searched ledger has")
	flag.StringVar(&o.binary, "binary", "", "measure this `program` instead of building one")
	o.calls = callOptions{rates: []int{400, 2000}, cases: callCases()}
	flag.Func("rates", "phase calls: `requests` a second (default 400,2000)", o.calls.setRates)
	flag.Func("cases", "phase calls: which `cases` to run, of cached,loop,key,document,resent (default all)", o.calls.setCases)
	flag.Func("base", "phase calls: also measure this `commit` or program; may be repeated", o.calls.addBase)
	o.only = phaseNames()
	flag.Func("phases", "which `phases` to run, of "+strings.Join(o.only, ",")+" (default all)", o.choose)
	bare := flag.Bool("bare", false, "be the bare server; a run starts one by itself")
	flag.Parse()
	if *bare {
		say("%v", serveBare(ctx))
		return 1
	}
	if flag.NArg() > 0 || o.lasts < time.Second || o.newRate < 1 || o.seenRate < 1 || o.keys < o.batch {
		fmt.Fprintf(os.Stderr, "bench/service: -for at least 1s, -new and -seen at least 1, -keys at least %d, no arguments\n", o.batch)
		return 2
	}
	if err := measure(ctx, o); err != nil {
		fmt.Fprintln(os.Stderr, "bench/service:", err)
		return 1
	}
	return 0
}

func say(format string, args ...any) { fmt.Fprintf(os.Stderr, "bench/service: "+format+"\n", args...) }

type phase struct {
	name    string
	measure func(context.Context, *stage, options) error
}

func phases() []phase {
	return []phase{
		{"calls", singleCalls},
		{"new", strictNew},
		{"fast", fastNew},
		{"scope", oneScope},
		{"batch", batches},
		{"seen", seen},
		{"reads", reads},
		{"repeats", repeats},
		{"lookup", lookups},
		{"mixed", mixedScopes},
		{"flood", besideFlood},
		{"filter", besideFilter},
		{"search", search},
		{"console", console},
	}
}

func phaseNames() (names []string) {
	for _, p := range phases() {
		names = append(names, p.name)
	}
	return names
}

// choose reads -phases. Those that ask about known keys bring the one that registers them.
func (o *options) choose(list string) error {
	o.only = strings.Split(list, ",")
	for _, name := range o.only {
		if !slices.Contains(phaseNames(), name) {
			return fmt.Errorf("no phase %q; write some of %s", name, strings.Join(phaseNames(), ","))
		}
		if slices.Contains([]string{"seen", "reads", "repeats", "lookup"}, name) {
			o.only = append(o.only, "batch")
		}
	}
	return nil
}

// measure runs the chosen phases and prints their figures.
func measure(ctx context.Context, o options) (err error) {
	shared, err := rig.NewStage(ctx, o.binary, say)
	if err != nil {
		return err
	}
	s := &stage{Stage: shared, http: client(), wires: wires{idle: map[string][]*wire{}}}
	defer func() { err = errors.Join(err, s.close(ctx)) }()
	if err := s.open(ctx); err != nil {
		return err
	}

	debug.SetGCPercent(800) // the callers' own collections would count as the servers' time
	fmt.Printf("%s\n\n", s.Services.Describe())
	var rss float64
	for _, p := range phases() {
		if !slices.Contains(o.only, p.name) {
			continue
		}
		s.wires.hangUp()
		if err := p.measure(ctx, s, o); err != nil {
			return err
		}
		used, err := s.child.Usage()
		if err != nil {
			return err
		}
		rss = float64(used.Peak) / (1 << 20)
		say("serve had %.0f MB at most by the end of %s", rss, p.name)
	}
	fmt.Printf("%-52s %8.0f MB at most   goal ≤ 100: %s\n", "serve, RSS", rss, met(rss <= 100))
	return nil
}

func met(yes bool) string {
	if yes {
		return "met"
	}
	return "NOT met"
}
