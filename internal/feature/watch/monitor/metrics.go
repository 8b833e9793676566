package monitor

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/internal/feature/api"
	"dedupledger/ledger"
)

// BuildInfo exports the version of each running component.
func BuildInfo(reg prometheus.Registerer, version string, components []string) {
	g := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "dedup_build_info", Help: "Always 1; labelled with the running version."}, []string{"version", "component"})
	for _, component := range components {
		g.WithLabelValues(version, component).Set(1)
	}
	reg.MustRegister(g)
}

// MonthsMetric registers dedup_months_ahead_days and returns its setter.
func MonthsMetric(reg prometheus.Registerer) func(days int) {
	g := prometheus.NewGauge(prometheus.GaugeOpts{Name: "dedup_months_ahead_days", Help: "Days ahead covered by existing month partitions."})
	reg.MustRegister(g)
	return func(days int) { g.Set(float64(days)) }
}

// Observer records one call to a ledger tier.
type Observer = func(tier string, took time.Duration, err error)

// TierMetrics counts and times calls by tier and ingress.
type TierMetrics struct {
	reg   prometheus.Registerer
	calls *prometheus.CounterVec
	took  *prometheus.HistogramVec
	api   failures // of the API's registrations in PostgreSQL
}

// NewTierMetrics registers the metrics of both tiers.
func NewTierMetrics(reg prometheus.Registerer, circuitOpen func() bool) *TierMetrics {
	m := &TierMetrics{
		reg:   reg,
		calls: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "dedup_ledger_requests_total", Help: "Requests to a ledger tier."}, []string{"tier", "outcome"}),
		took: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "dedup_ledger_request_seconds", Help: "Duration of requests to a ledger tier.", Buckets: prometheus.ExponentialBuckets(0.0005, 2, 15),
		}, []string{"tier", "gate"}),
	}
	for _, tier := range []string{ledger.TierHot, ledger.TierCold} {
		for _, o := range []string{"ok", "error", "timeout"} {
			m.calls.WithLabelValues(tier, o)
		}
	}
	reg.MustRegister(m.calls, m.took, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "dedup_hot_circuit_open", Help: "1 while the circuit breaker bypasses Redis.",
	}, func() float64 {
		if circuitOpen() {
			return 1
		}
		return 0
	}), prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "dedup_api_failing_seconds", Help: "How long every API registration has failed in PostgreSQL; 0 after a success or a minute without any.",
	}, func() float64 { return m.api.span(time.Now()).Seconds() }))
	return m
}

func gateLabel(g ledger.Ingress) string {
	if g == ledger.IngressAPI {
		return "api"
	}
	return "kafka"
}

// Observe returns the observer for an ingress.
func (m *TierMetrics) Observe(gate ledger.Ingress) Observer {
	for _, tier := range []string{ledger.TierHot, ledger.TierCold} {
		m.took.WithLabelValues(tier, gateLabel(gate))
	}
	return func(tier string, d time.Duration, err error) {
		m.took.WithLabelValues(tier, gateLabel(gate)).Observe(d.Seconds())
		m.calls.WithLabelValues(tier, outcome(err)).Inc()
		if tier == ledger.TierCold && gate == ledger.IngressAPI {
			m.api.record(time.Now(), outcome(err) != "ok")
		}
	}
}

// RegisterMismatches exports an ingress's cache mismatches. It is separate from
// Observe, which is needed to construct t.
func (m *TierMetrics) RegisterMismatches(gate ledger.Ingress, t *ledger.Tiers) {
	m.reg.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{
		Name: "dedup_hot_disagreements_total", Help: "Live Redis entries from another record that had no row in PostgreSQL. Verdicts are unaffected.",
		ConstLabels: prometheus.Labels{"gate": gateLabel(gate)},
	}, func() float64 { return float64(t.Stats().Mismatches[gate]) }))
}

// RequestMetrics counts and times API requests. Series start at 0, so that
// alerts see its first increase.
func RequestMetrics(reg prometheus.Registerer) (func(api.Observed), error) {
	labels := []string{"route", "method", "code"}
	count := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "dedup_http_requests_total", Help: "API requests answered."}, labels)
	took := prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Name: "dedup_http_request_seconds", Help: "Time from receiving request headers to responding.", Buckets: prometheus.ExponentialBuckets(0.000125, 2, 16),
	}, labels)
	endpoints, err := api.Endpoints()
	if err != nil {
		return nil, err
	}
	for _, e := range endpoints {
		if e.Interactive() { // a person sees these errors, and the number of series is limited
			continue
		}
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

// ActionMetrics counts operator actions. Series start at 0.
func ActionMetrics(reg prometheus.Registerer) func(kind, outcome string) {
	count := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "dedup_actions_total", Help: "Operator actions requested through the API, excluding dry runs.",
	}, []string{"kind", "outcome"})
	for _, kind := range api.Acts() {
		for _, outcome := range api.Outcomes() {
			count.WithLabelValues(kind, outcome)
		}
	}
	reg.MustRegister(count)
	return func(kind, outcome string) { count.WithLabelValues(kind, outcome).Inc() }
}

// outcome maps err to a label. A rejection counts as ok, because the tier responded.
func outcome(err error) string {
	switch {
	case err == nil, errors.Is(err, ledger.ErrFenced), errors.Is(err, ledger.ErrRejected):
		return "ok"
	case errors.Is(err, ledger.ErrUnavailable), errors.Is(err, context.DeadlineExceeded):
		return "timeout"
	default:
		return "error"
	}
}
