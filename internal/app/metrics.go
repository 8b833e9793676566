package app

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/internal/api"
	"dedupledger/ledger"
	"dedupledger/ledger/cold"
	"dedupledger/ledger/hot"
)

func (a *app) buildInfo() {
	g := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "dedup_build_info", Help: "1; the running version."}, []string{"version", "component"})
	for _, component := range a.components() {
		g.WithLabelValues(a.Version, component).Set(1)
	}
	a.reg.MustRegister(g)
}

// monthsMetric shows for how many days partitions exist.
func monthsMetric(reg prometheus.Registerer) func(days int) {
	g := prometheus.NewGauge(prometheus.GaugeOpts{Name: "dedup_months_ahead_days", Help: "Days for which month partitions exist."})
	reg.MustRegister(g)
	return func(days int) { g.Set(float64(days)) }
}

// gapsMetric shows by raw topic how many offsets nobody has acknowledged, as of
// the last answer of PostgreSQL.
func gapsMetric(reg prometheus.Registerer) func(open map[string]int64) {
	g := prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "dedup_gap_records_unacknowledged", Help: "Offsets of raw in gaps that nobody has acknowledged.",
	}, []string{"topic"})
	reg.MustRegister(g)
	return func(open map[string]int64) {
		for topic, n := range open {
			g.WithLabelValues(topic).Set(float64(n))
		}
	}
}

// watchGaps asks until ctx ends. That PostgreSQL does not answer is told elsewhere.
func (a *app) watchGaps(ctx context.Context) {
	show := gapsMetric(a.reg)
	tick := time.NewTicker(gapsEvery)
	defer tick.Stop()
	for {
		if open, err := a.cold.OpenGaps(ctx); err == nil {
			show(open)
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// observer is told of each call to a tier.
type observer = func(tier string, took time.Duration, err error)

// tierMetrics shows both tiers, by the gate through which they are asked.
type tierMetrics struct {
	reg   prometheus.Registerer
	calls *prometheus.CounterVec
	took  *prometheus.HistogramVec
}

func newTierMetrics(reg prometheus.Registerer, h *hot.Hot) *tierMetrics {
	m := &tierMetrics{
		reg:   reg,
		calls: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "dedup_ledger_requests_total", Help: "Calls of a ledger tier."}, []string{"tier", "outcome"}),
		took: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "dedup_ledger_request_seconds", Help: "Time of a call of a ledger tier.", Buckets: prometheus.ExponentialBuckets(0.0005, 2, 15),
		}, []string{"tier", "gate"}),
	}
	for _, tier := range []string{ledger.TierHot, ledger.TierCold} {
		for _, o := range []string{"ok", "error", "timeout"} {
			m.calls.WithLabelValues(tier, o)
		}
	}
	reg.MustRegister(m.calls, m.took, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "dedup_hot_circuit_open", Help: "1 while Redis is not asked.",
	}, func() float64 {
		if h.CircuitOpen() {
			return 1
		}
		return 0
	}))
	return m
}

// gateLabel is a bounded label.
func gateLabel(g ledger.Gate) string {
	if g == ledger.GateAPI {
		return "api"
	}
	return "kafka"
}

// observe is told of calls through a gate.
func (m *tierMetrics) observe(gate ledger.Gate) observer {
	for _, tier := range []string{ledger.TierHot, ledger.TierCold} {
		m.took.WithLabelValues(tier, gateLabel(gate))
	}
	return func(tier string, d time.Duration, err error) {
		m.took.WithLabelValues(tier, gateLabel(gate)).Observe(d.Seconds())
		m.calls.WithLabelValues(tier, outcome(err)).Inc()
	}
}

// show shows what the tiers of a gate have counted. They come later than their
// observer.
func (m *tierMetrics) show(gate ledger.Gate, t *ledger.Tiers) {
	m.reg.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "dedup_hot_disagreements_total", Help: "Live facts of another origin where PostgreSQL had no row; changes no verdict.",
		ConstLabels: prometheus.Labels{"gate": gateLabel(gate)},
	}, func() float64 { return float64(t.Stats().Witnesses[gate]) }))
}

// requestMetrics shows what the API answers. Every status of every endpoint is born
// at 0, or no alert could see the first one.
func requestMetrics(reg prometheus.Registerer) (func(api.Observed), error) {
	labels := []string{"route", "method", "code"}
	count := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "dedup_http_requests_total", Help: "Requests that an endpoint of the API answered."}, labels)
	took := prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name: "dedup_http_request_seconds", Help: "From the headers of a request to its answer.", Buckets: prometheus.ExponentialBuckets(0.000125, 2, 16),
	}, labels)
	endpoints, err := api.Endpoints()
	if err != nil {
		return nil, err
	}
	for _, e := range endpoints {
		for _, status := range e.Statuses {
			count.WithLabelValues(e.Route, e.Method, strconv.Itoa(status))
		}
	}
	reg.MustRegister(count, took)
	return func(o api.Observed) {
		code := strconv.Itoa(o.Status)
		count.WithLabelValues(o.Route, o.Method, code).Inc()
		took.WithLabelValues(o.Route, o.Method, code).Observe(o.Took.Seconds())
	}, nil
}

// actMetrics shows what people asked the API to do, each kind and outcome born at 0.
func actMetrics(reg prometheus.Registerer) func(kind, outcome string) {
	count := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "dedup_actions_total", Help: "Acts of people that the API was asked for, dry runs apart.",
	}, []string{"kind", "outcome"})
	for _, kind := range api.Acts() {
		for _, outcome := range api.Outcomes() {
			count.WithLabelValues(kind, outcome)
		}
	}
	reg.MustRegister(count)
	return func(kind, outcome string) { count.WithLabelValues(kind, outcome).Inc() }
}

// outcome is a bounded label; a refusal is an answer.
func outcome(err error) string {
	switch {
	case err == nil, errors.Is(err, ledger.ErrClaimLost), errors.Is(err, ledger.ErrRejected):
		return "ok"
	case errors.Is(err, ledger.ErrUnavailable), errors.Is(err, context.DeadlineExceeded):
		return "timeout"
	default:
		return "error"
	}
}

// registrar is the ledger as the filter uses it: registrations go through the
// tiers, so that they are seen; a rejection is PostgreSQL's alone.
type registrar struct {
	*ledger.Tiers
	cold *cold.Ledger
}

// Reject closes the row of a record that an output refused.
func (r registrar) Reject(ctx context.Context, claim ledger.Claim, reg *ledger.Registration, reason string) error {
	return r.cold.Reject(ctx, claim, reg, reason)
}
