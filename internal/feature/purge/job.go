// Package purge deletes rows and events whose flows set purge_after (docs/engineer/how-long-keys-are-kept.md).
//
// It sweeps the tables page by page, because an index on the expiry would slow every
// registration. dedup_purge decides what must stay.
package purge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/internal/base/wait"
	"dedupledger/internal/core/sweep"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

const (
	stepPages = 32 // about 800 rows, so that a scope is locked for milliseconds
	leaseName = "purge"
	leaseTime = 30 * time.Second
	// After a step the job rests this many times as long, unless it has changed something and
	// no filter has a backlog. Then it rests as long as the step took.
	restFactor = 12
)

// Store is the ledger; see cold.PurgeStore.
type Store interface {
	Lease(ctx context.Context, name string, holder uuid.UUID, ttl time.Duration) (bool, error)
	Horizon(ctx context.Context) (now, horizon time.Time, err error)
	TenantFlows(ctx context.Context) ([]string, error)
	PrepareMonths(ctx context.Context) error
	Tables(ctx context.Context) ([]sweep.Table, error)
	Purge(ctx context.Context, t sweep.Table, page, pages int64, after map[string]int64) (sweep.Step, error)
	Shrink(ctx context.Context, t sweep.Table) error
}

// Job purges in one process at a time.
type Job struct {
	store   Store
	rules   *rules.Set
	log     *slog.Logger
	holder  uuid.UUID
	leased  time.Time
	reached time.Time // the horizon of the last whole sweep, on this clock; at first, the start
	skipped error     // why this sweep has left something out
	deleted *prometheus.CounterVec
	delay   prometheus.Gauge
}

// NewJob registers the job's metrics.
func NewJob(store Store, set *rules.Set, reg prometheus.Registerer, log *slog.Logger) *Job {
	j := &Job{
		store: store, rules: set, log: log, holder: uuid.New(), reached: time.Now(),
		deleted: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "dedup_purged_total", Help: "Ledger rows and events that purge_after has deleted."}, []string{"kind"}),
		delay:   prometheus.NewGauge(prometheus.GaugeOpts{Name: "dedup_purge_delay_seconds", Help: "How long lag or errors have held back the purge."}),
	}
	j.count(sweep.Step{})
	reg.MustRegister(j.deleted, j.delay)
	return j
}

// Interval is the time between sweeps: a quarter of the shortest purge_after, from a second to an hour.
func Interval(set *rules.Set) time.Duration {
	interval := time.Hour
	for _, r := range set.Rules() {
		if after := r.PurgeAfter.Value; after > 0 {
			interval = min(interval, after/4)
		}
	}
	return max(interval, time.Second)
}

// Run sweeps until ctx ends. It starts at once, while a new ledger is still small.
func (j *Job) Run(ctx context.Context) {
	interval := Interval(j.rules)
	for running := true; running; running = wait.For(ctx, interval) == nil {
		if err := j.Sweep(ctx); err != nil && ctx.Err() == nil {
			j.log.Warn("the purge failed and will be tried again", "error", err, "in", interval.String())
		}
	}
}

// Sweep goes through all tables once, unless another process is doing so.
func (j *Job) Sweep(ctx context.Context) error {
	began := time.Now()
	defer func() { j.delay.Set(began.Sub(j.reached).Seconds()) }()
	if err := j.store.PrepareMonths(ctx); err != nil {
		return err
	}
	now, horizon, err := j.store.Horizon(ctx)
	if err != nil {
		return err
	}
	if err := j.sweepTables(ctx); err != nil {
		return err
	}
	if horizon.Unix() > 0 { // otherwise a group has never caught up
		j.reached = began.Add(horizon.Sub(now))
	}
	return nil
}

func (j *Job) sweepTables(ctx context.Context) error {
	after, err := j.flows(ctx)
	if err != nil || len(after) == 0 {
		return err
	}
	tables, err := j.store.Tables(ctx)
	defer j.release(ctx)
	j.skipped = nil
	for _, t := range tables {
		switch err := j.sweepTable(ctx, t, after); {
		case errors.Is(err, errLeased):
			return j.skipped
		case err != nil && !j.archived(ctx, t):
			return err
		}
	}
	return cmp.Or(err, j.skipped)
}

// archived reports whether the archive has taken a month since it was listed.
func (j *Job) archived(ctx context.Context, t sweep.Table) bool {
	tables, err := j.store.Tables(ctx)
	return err == nil && !slices.ContainsFunc(tables, func(left sweep.Table) bool { return left.Parent == t.Parent && left.Month.Equal(t.Month) })
}

// flows returns purge_after in seconds for each flow that sets it.
func (j *Job) flows(ctx context.Context) (map[string]int64, error) {
	accounts, err := j.store.TenantFlows(ctx)
	after := map[string]int64{}
	for _, account := range accounts {
		if flow, known := j.rules.Flow(account); known && flow.PurgeAfter > 0 {
			after[account] = int64(flow.PurgeAfter / time.Second)
		}
	}
	return after, err
}

// sweepTable removes the flows whose scope stays locked from after.
func (j *Job) sweepTable(ctx context.Context, t sweep.Table, after map[string]int64) error {
	for page := int64(0); page < t.Pages && len(after) > 0; page += stepPages {
		locked, err := j.isolate(ctx, t, page, stepPages, after)
		if err != nil {
			return err
		}
		for _, flow := range locked {
			delete(after, flow)
		}
	}
	return j.store.Shrink(ctx, t)
}

// isolate takes a step. After a timeout it halves the flows and then the pages, and skips
// only what fails alone. It returns the flows whose scope is locked.
func (j *Job) isolate(ctx context.Context, t sweep.Table, page, pages int64, after map[string]int64) (locked []string, err error) {
	err = j.step(ctx, t, page, pages, after)
	isLocked := errors.Is(err, ledger.ErrLocked)
	if !isLocked && !errors.Is(err, ledger.ErrTimedOut) {
		return nil, err
	}
	flows := slices.Sorted(maps.Keys(after))
	halves, starts := [2]map[string]int64{after, after}, [2]int64{page, page}
	switch {
	case len(flows) > 1:
		halves = [2]map[string]int64{{}, {}}
		for i, flow := range flows {
			halves[i%2][flow] = after[flow]
		}
	case pages > 1 && !isLocked:
		pages /= 2
		starts[1] += pages
	default:
		if j.skipped = fmt.Errorf("a part of %s was skipped: %w", flows[0], err); isLocked {
			return flows, nil
		}
		return nil, nil
	}
	for i := range halves {
		more, err := j.isolate(ctx, t, starts[i], pages, halves[i])
		if err != nil {
			return nil, err
		}
		locked = append(locked, more...)
	}
	return locked, nil
}

var errLeased = errors.New("another process is purging")

// step purges some pages, and rests.
func (j *Job) step(ctx context.Context, t sweep.Table, page, pages int64, after map[string]int64) error {
	if time.Since(j.leased) > leaseTime/3 {
		if held, err := j.store.Lease(ctx, leaseName, j.holder, leaseTime); err != nil || !held {
			return cmp.Or(err, errLeased)
		}
		j.leased = time.Now()
	}
	began := time.Now()
	step, err := j.store.Purge(ctx, t, page, pages, after)
	j.count(step)
	took := time.Since(began)
	if err == nil && (step.Backlog || step.Rows+step.Events+step.Unpacked == 0) {
		took *= restFactor
	}
	if wait.For(ctx, took) != nil {
		return context.Cause(ctx)
	}
	return err
}

// release ends the lease, so that a restarted process need not wait for it.
func (j *Job) release(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	_, _ = j.store.Lease(ctx, leaseName, j.holder, 0) // otherwise it expires
	j.leased = time.Time{}
}

func (j *Job) count(s sweep.Step) {
	j.deleted.WithLabelValues("row").Add(float64(s.Rows))
	j.deleted.WithLabelValues("event").Add(float64(s.Events))
}
