package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/rig"
)

// The raw topics of the steady mode.
const (
	hub  = "hub"  // always filtered
	side = "side" // in topics.raw, until it is removed
	shop = "shop" // in topics.scopes, once it is added; has fewer partitions than duplicates
)

func cleanOf(role string) string { return role + ".clean" }

const (
	steadySteps     = 4
	defaultPatience = 2 * time.Minute
)

// steadyOptions are what all sequences of the steady mode share.
type steadyOptions struct {
	previous string        // the program before an upgrade
	patience time.Duration // limits each wait; only a failing sequence takes so long
	alerts   alertRules
}

func newSteadyOptions(ctx context.Context, previous string, patience time.Duration) (o *steadyOptions, err error) {
	if patience <= 0 || patience > stepLimit/2 {
		return nil, fmt.Errorf("-patience must be above 0 and at most %s", stepLimit/2)
	}
	o = &steadyOptions{previous: previous, patience: patience}
	o.alerts, err = loadAlertRules(ctx)
	return o, err
}

// steady is one execution of a sequence on a long-running installation.
type steady struct {
	*run
	*steadyOptions
	latest   string // the program under test
	filters  []*rig.Process
	standbys []*devservices.Postgres // started by switchovers
	partners *partners
	consumer *consumer

	filtered    []string // raw topics
	shopRemoved bool
	checks      int   // of the law, so far
	unsaved     error // why retention first had to pass offsets that the ledger had not saved
}

func newSteady(r *run, q sequence) *steady {
	r.worker = new(*r.worker) // events replace its server and program
	r.archiving = true
	s := &steady{run: r, steadyOptions: r.steady, latest: r.program, filtered: []string{hub, side}}
	if len(q) > 0 && q[0].operation.name == "upgrade" {
		s.program, s.migrated = s.previous, s.beforeUpgrade
	}
	return s
}

func (s *steady) open(ctx context.Context) (err error) {
	if s.dir, err = os.MkdirTemp("", s.id); err != nil {
		return err
	}
	partitions := map[string]int32{shop: 1, cleanOf(shop): 1}
	for _, role := range []string{hub, side, cleanOf(hub), cleanOf(side), duplicates, deadLetter} {
		partitions[role] = steadyPartitions
	}
	if s.kafka, err = openCluster(ctx, s.services.KafkaBrokers, s.id, partitions); err != nil {
		return err
	}
	if err := errors.Join(s.configure(), s.postgres.RestoreData(ctx, s.migrated)); err != nil {
		return err
	}
	if s.consumer, err = startConsumer(ctx, s.kafka); err != nil {
		return err
	}
	if s.partners, err = startPartners(ctx, s.kafka, s.consumer); err != nil {
		return err
	}
	if err := errors.Join(s.startFilter(0), s.startFilter(1)); err != nil {
		return err
	}
	return s.require(ctx, s.partitionsRun(), s.outputsUpTo(s.consumer.last()+1))
}

func (s *steady) take(ctx context.Context, event step) error {
	s.model.counts["event: "+event.String()]++
	if err := event.operation.event(s, ctx, event); err != nil {
		return err
	}
	return s.checkLaw(ctx)
}

// finish resends every message that the ledger must still know, and reads the outputs to their ends.
func (s *steady) finish(ctx context.Context) error {
	if err := s.partners.finish(ctx); err != nil {
		return err
	}
	if err := s.require(ctx, s.outputsUpTo(s.consumer.last())); err != nil {
		return err
	}
	ends, err := s.mark(ctx)
	if err != nil {
		return err
	}
	if err := s.require(ctx, clause{"no output", func(context.Context) error { return s.consumer.reached(ends) }}); err != nil {
		return err
	}
	s.model.counts["records"] += s.consumer.last()
	return s.unsaved
}

func (s *steady) close(ctx context.Context) (err error) {
	if s.partners != nil {
		s.partners.close()
	}
	if s.consumer != nil {
		s.consumer.close()
	}
	for _, f := range s.filters {
		err = errors.Join(err, f.Kill())
	}
	for _, p := range s.standbys {
		err = errors.Join(err, p.Close())
	}
	log, _ := os.ReadFile(s.secondLog()) // absent if it never started
	fmt.Fprintf(s.trace, "the second filter's log:\n%s", log)
	return errors.Join(err, s.run.close(ctx))
}

func (s *steady) secondLog() string { return filepath.Join(s.dir, "second.log") }

func (s *steady) configure() error {
	c := s.config()
	c.Flows = strings.TrimSuffix(c.Flows, "]") + `, {match: "` + purgedScope + `", window: 1s, window_clock: record, purge_after: 1s}]`
	matched := slices.DeleteFunc(slices.Clone(s.filtered), func(role string) bool { return role == shop })
	c.Settings["topics.raw"] = fmt.Sprintf(`'^(%s\.(?:%s))$'`, s.id, strings.Join(matched, "|"))
	c.Settings["topics.clean"] = "'" + cleanOf("${1}") + "'"
	if slices.Contains(s.filtered, shop) {
		c.Settings["topics.scopes"] = fmt.Sprintf("{%s: %q}", s.kafka.topics[shop].name, shopScope)
	}
	c.Settings["processor.batch_wait"] = "700ms" // transactions take most of the CPU time
	delete(c.Settings, "processor.slot")
	delete(c.Settings, "processor.static_membership")
	return errors.Join(s.addArchive(c.Settings), c.Write(s.configFile()))
}

// startFilter starts a filter in the place i, which is free or new. Commands call the first.
func (s *steady) startFilter(i int) error {
	program, log := s.dedup(), s.logFile()
	if i > 0 {
		program.Env, log = nil, s.secondLog()
	}
	f, err := program.With("GOMAXPROCS=1").Serve(log, "run")
	if err == nil {
		s.filters = slices.Replace(s.filters, i, min(i+1, len(s.filters)), f)
	}
	return err
}

// roll replaces the filters one by one with the current file and program. Like a rolling
// update, it goes on when the new process is ready.
func (s *steady) roll(ctx context.Context) error {
	if err := s.configure(); err != nil {
		return err
	}
	for i, old := range s.filters {
		if err := old.Terminate(ctx); err != nil {
			return violated("filter ended", "%v", err)
		}
		if err := s.startFilter(i); err != nil {
			return err
		}
		err := s.require(ctx, clause{"rollout stopped", func(ctx context.Context) error {
			_, err := runningOn(ctx, s.filters[i])
			return err
		}})
		if err != nil {
			return err
		}
	}
	return nil
}
