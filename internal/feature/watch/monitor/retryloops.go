package monitor

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
)

const (
	leaseIntervals = 3      // polling intervals that a lease lasts
	maxLoopLine    = 20     // loops logged individually per check
	maxLoops       = 1000   // flows of dedup_retry_loop_keys
	maxQueues      = 50_000 // series of dedup_open_items
	otherLabel     = "other"
)

// A check reads the last hour's duplicates, of which a backlog can leave millions. The next one
// therefore starts no sooner than restFactor times its duration, up to longestRest.
const (
	restFactor  = 50
	longestRest = 10 * time.Minute
)

// LoopStore holds the monitor's lease and state, and the counts it reads.
type LoopStore interface {
	AcquireMonitorLease(ctx context.Context, holder uuid.UUID, lease time.Duration) (seen *ledger.LoopMonitorState, now time.Time, held bool, err error)
	SaveMonitorState(ctx context.Context, holder uuid.UUID, seen *ledger.LoopMonitorState) error
	ReleaseMonitorLease(ctx context.Context, holder uuid.UUID) error
	OpenItems(ctx context.Context) ([]ledger.OpenItems, error)
	Resent(ctx context.Context, now time.Time, least int64, watched []ledger.Watched) ([]ledger.Resent, error)
	FlowHours(ctx context.Context, now time.Time, least int64) ([]ledger.FlowHours, error)
}

// RetryLoops detects partners that resend in a loop and counts items awaiting review.
// A lease elects one process per ledger to do so.
type RetryLoops struct {
	ledger    LoopStore
	threshold int64
	interval  time.Duration
	log       *slog.Logger
	holder    uuid.UUID
	open      *prometheus.GaugeVec
	unnamed   prometheus.Gauge
	loops     *prometheus.GaugeVec
	held      time.Time // local time of the last lease renewal; zero if not held
	restUntil time.Time // no check for loops before this; see restFactor
}

// NewRetryLoops registers the monitor's metrics. threshold is duplicates per key and hour.
func NewRetryLoops(l LoopStore, threshold int, interval time.Duration, reg prometheus.Registerer, log *slog.Logger) *RetryLoops {
	o := &RetryLoops{
		ledger: l, interval: interval, threshold: int64(threshold), log: log.With("component", "lookout"), holder: uuid.New(),
		open: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "dedup_open_items", Help: "Events awaiting operator review; tenants beyond 50000 series count as other. Reported by one process per ledger.",
		}, []string{"tenant", "kind"}),
		unnamed: prometheus.NewGauge(prometheus.GaugeOpts{Name: "dedup_open_items_unnamed_queues", Help: "Pairs of tenant and kind that dedup_open_items counts as other."}),
		loops: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "dedup_retry_loop_keys", Help: "Keys being resent in a loop. Reported by one process per ledger.",
		}, []string{"tenant", "flow"}),
	}
	reg.MustRegister(o.open, o.unnamed, o.loops)
	return o
}

// Run polls until ctx ends, then releases the lease.
func (o *RetryLoops) Run(ctx context.Context) {
	defer o.releaseLease(ctx)
	poll(ctx, o.interval, func() {
		if err := o.check(ctx); err != nil && ctx.Err() == nil {
			o.log.Debug("cannot check for retry loops and open items", "error", err) // Outage logs a PostgreSQL outage
		}
	})
}

func (o *RetryLoops) releaseLease(ctx context.Context) {
	if o.held.IsZero() {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Second)
	defer cancel()
	if err := o.ledger.ReleaseMonitorLease(ctx, o.holder); err != nil {
		o.log.Debug("cannot release the retry-loop lease; another process takes over when it expires", "error", err)
	}
}

func (o *RetryLoops) check(ctx context.Context) error {
	began := time.Now()
	seen, now, held, err := o.ledger.AcquireMonitorLease(ctx, o.holder, leaseIntervals*o.interval)
	switch {
	case err != nil && time.Since(o.held) < leaseIntervals*o.interval:
		return err
	case err != nil || !held:
		o.held, o.restUntil = time.Time{}, time.Time{}
		o.open.Reset()
		o.unnamed.Set(0)
		o.loops.Reset()
		return err
	}
	o.held = began
	open, err := o.ledger.OpenItems(ctx)
	if err != nil {
		return err
	}
	setSeries(o.open, openSeries(open))
	o.unnamed.Set(float64(max(0, len(open)-maxQueues)))
	if began.Before(o.restUntil) {
		return nil
	}
	asked := time.Now()
	resent, err := o.ledger.Resent(ctx, now, o.threshold, seen.Watched)
	if err != nil {
		return err
	}
	o.restUntil = began.Add(min(restFactor*time.Since(asked), longestRest))
	hours, err := o.ledger.FlowHours(ctx, now, ledger.StormLeast/2)
	if err != nil {
		return err
	}
	loops, watched := ledger.JudgeLoops(now, o.threshold, seen.Watched, resent)
	storms, fresh := ledger.JudgeStorms(seen.Storms, hours)
	o.logStarted(loops, storms, fresh)
	o.logEnded(seen, watched, storms)
	setSeries(o.loops, loopSeries(loops, storms))
	return o.ledger.SaveMonitorState(ctx, o.holder, &ledger.LoopMonitorState{Watched: watched, Storms: scopesOf(storms)})
}

// logStarted logs the sender and rate of each new loop, never the key.
func (o *RetryLoops) logStarted(loops []ledger.Looping, storms []ledger.FlowHours, fresh []string) {
	loops = slices.DeleteFunc(slices.Clone(loops), func(l ledger.Looping) bool { return !l.Fresh })
	for _, l := range loops[:min(len(loops), maxLoopLine)] {
		o.log.Warn("a partner resends in a loop", "scope", l.Scope, "flow", l.Flow, "partner", cmp.Or(l.Sender, msgkey.Sender(l.Key)),
			"repeats_in_an_hour", l.Duplicates, "interval", l.Interval.Round(time.Second).String())
	}
	if more := len(loops) - maxLoopLine; more > 0 {
		o.log.Warn("more keys are resent in a loop", "keys", more)
	}
	for _, s := range storms {
		if slices.Contains(fresh, s.TenantFlow) {
			o.log.Warn("a flow's duplicate rate is far above its 7-day average", "scope", s.TenantFlow, "repeats_in_an_hour", int64(s.Duplicates),
				"share", s.Duplicates/s.All, "share_before", float64(s.EarlierDuplicates)/float64(s.Were))
		}
	}
}

func (o *RetryLoops) logEnded(seen *ledger.LoopMonitorState, watched []ledger.Watched, storms []ledger.FlowHours) {
	now := map[[2]string]bool{}
	for _, w := range watched {
		now[[2]string{w.Scope, w.Key}] = !w.Since.IsZero()
	}
	for _, w := range seen.Watched {
		if !w.Since.IsZero() && !now[[2]string{w.Scope, w.Key}] {
			o.log.Info("a retry loop has ended", "scope", w.Scope, "flow", w.Flow, "partner", cmp.Or(w.Sender, msgkey.Sender(w.Key)), "since", w.Since)
		}
	}
	for _, account := range seen.Storms {
		if !slices.Contains(scopesOf(storms), account) {
			o.log.Info("a flow's duplicate rate is back to normal", "scope", account)
		}
	}
}

func scopesOf(storms []ledger.FlowHours) []string {
	var all []string
	for _, s := range storms {
		all = append(all, s.TenantFlow)
	}
	return all
}

// loopSeries counts looping keys by tenant and flow. A flow with a surge of duplicates
// counts at least one.
func loopSeries(loops []ledger.Looping, storms []ledger.FlowHours) map[[2]string]int64 {
	series := map[[2]string]int64{}
	for _, l := range loops {
		tenant, _, _ := strings.Cut(l.Scope, ":")
		series[[2]string{tenant, l.Flow}]++
	}
	for _, s := range storms {
		tenant, flow, _ := strings.Cut(s.TenantFlow, ":")
		series[[2]string{tenant, flow}] = max(series[[2]string{tenant, flow}], 1)
	}
	return bounded(series, maxLoops, func([2]string) [2]string { return [2]string{otherLabel, otherLabel} })
}

func openSeries(open []ledger.OpenItems) map[[2]string]int64 {
	series := map[[2]string]int64{}
	for _, i := range open {
		series[[2]string{i.Tenant, i.Kind}] = i.Count
	}
	return bounded(series, maxQueues, func(of [2]string) [2]string { return [2]string{otherLabel, of[1]} })
}

// bounded keeps the largest series and adds up the rest under other labels.
func bounded(series map[[2]string]int64, limit int, other func(of [2]string) [2]string) map[[2]string]int64 {
	order := slices.SortedFunc(maps.Keys(series), func(a, b [2]string) int {
		return cmp.Or(cmp.Compare(series[b], series[a]), slices.Compare(a[:], b[:]))
	})
	for _, of := range order[min(len(order), limit):] {
		n := series[of]
		delete(series, of)
		series[other(of)] += n
	}
	return series
}

func setSeries(g *prometheus.GaugeVec, series map[[2]string]int64) {
	g.Reset()
	for of, n := range series {
		g.WithLabelValues(of[0], of[1]).Set(float64(n))
	}
}
