package health

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"

	"dedupledger/internal/config/auth"
)

const (
	hiddenTopic = "hidden"
	hiddenText  = "details need a token for all tenants, and are in the log"
)

// Guard keeps the names of tenants and topics in /metrics and /readyz from callers who lack access
// to all tenants. Scrapers and probes without a token keep working.
type Guard struct {
	Auth *auth.Authenticator // nil admits nobody
}

func (g Guard) choose(full, public http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := public
		if g.Auth != nil {
			if c, err := g.Auth.Authenticate(r); err == nil && c.AllTenants() {
				h = full
			}
		}
		h.ServeHTTP(w, r)
	})
}

// Metrics omits the series of tenants. It merges those of topics instead, because the alerts
// on lag and blocked partitions need them.
func (g Guard) Metrics(all prometheus.Gatherer) http.Handler {
	public := prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		families, err := all.Gather()
		families = slices.DeleteFunc(families, func(f *dto.MetricFamily) bool { return hasLabel(f, "tenant", "flow", "scope", "match", "key") })
		for _, f := range families {
			if hasLabel(f, "topic") {
				mergeTopics(f)
			}
		}
		return families, err
	})
	return g.choose(promhttp.HandlerFor(all, promhttp.HandlerOpts{}), promhttp.HandlerFor(public, promhttp.HandlerOpts{}))
}

func hasLabel(f *dto.MetricFamily, names ...string) bool {
	named := func(l *dto.LabelPair) bool { return slices.Contains(names, l.GetName()) }
	return slices.ContainsFunc(f.GetMetric(), func(m *dto.Metric) bool { return slices.ContainsFunc(m.GetLabel(), named) })
}

// mergeTopics joins the series that differ only in their topic.
func mergeTopics(f *dto.MetricFamily) {
	merged := map[string]*dto.Metric{}
	f.Metric = slices.DeleteFunc(f.GetMetric(), func(m *dto.Metric) bool {
		var values []string
		m.Label = slices.Clone(m.GetLabel()) // the collector shares them
		for i, l := range m.GetLabel() {
			if l.GetName() == "topic" {
				m.Label[i] = &dto.LabelPair{Name: l.Name, Value: new(hiddenTopic)}
			} else {
				values = append(values, l.GetValue())
			}
		}
		key := fmt.Sprintf("%q", values)
		into, repeated := merged[key]
		if repeated {
			addSeries(into, m, strings.HasSuffix(f.GetName(), "_seconds"))
		} else {
			merged[key] = m
		}
		return repeated
	})
}

// addSeries adds m to into, but keeps the larger of two ages. It replaces the values, which
// constant metrics share between scrapes.
func addSeries(into, m *dto.Metric, age bool) {
	switch a, b := into.GetHistogram(), m.GetHistogram(); {
	case m.GetCounter() != nil:
		into.Counter = &dto.Counter{Value: new(into.GetCounter().GetValue() + m.GetCounter().GetValue())}
	case m.GetGauge() != nil && age:
		into.Gauge = &dto.Gauge{Value: new(max(into.GetGauge().GetValue(), m.GetGauge().GetValue()))}
	case m.GetGauge() != nil:
		into.Gauge = &dto.Gauge{Value: new(into.GetGauge().GetValue() + m.GetGauge().GetValue())}
	case b != nil:
		sum := &dto.Histogram{SampleCount: new(a.GetSampleCount() + b.GetSampleCount()), SampleSum: new(a.GetSampleSum() + b.GetSampleSum())}
		for i, bucket := range a.GetBucket() { // a family has one set of buckets
			count := bucket.GetCumulativeCount() + b.GetBucket()[i].GetCumulativeCount()
			sum.Bucket = append(sum.Bucket, &dto.Bucket{UpperBound: bucket.UpperBound, CumulativeCount: &count})
		}
		into.Histogram = sum
	}
}

// Readiness gives every caller the same status code.
func (g Guard) Readiness(r *Readiness) http.Handler {
	return g.choose(r, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		body, ready := r.body()
		switch b := body.(type) {
		case report:
			body = b.withoutTopics()
		case apiReport:
			b.Waiting, b.Rules = hideRules(b.Waiting), hide(b.Rules)
			body = b
		}
		writeReport(w, body, ready)
	}))
}

// hideRules hides how key rules differ, which names flows.
func hideRules(waiting map[string]string) map[string]string {
	if why, waits := waiting["rules"]; waits {
		waiting["rules"] = hide(why)
	}
	return waiting
}

// withoutTopics copies only what cannot name a topic, so a new member is hidden by default.
func (r *report) withoutTopics() report {
	out := report{
		Status: r.Status, Redis: r.Redis, Slot: r.Slot, Sessions: r.Sessions, Joining: r.Joining, LastCommit: r.LastCommit,
		Postgres: hide(r.Postgres), Kafka: hide(r.Kafka), Failing: hide(r.Failing), Rights: hide(r.Rights), Waiting: map[string]string{},
		Running: hideEach(r.Running), Pending: hideEach(r.Pending), Strangers: hideEach(r.Strangers), Pinned: hideEach(r.Pinned),
		Stuck: hidePartitions(r.Stuck), Held: hidePartitions(r.Held),
	}
	for what, why := range r.Waiting {
		out.Waiting[what] = hide(why)
	}
	return out
}

func hide(text string) string {
	if text == "" || text == "ok" {
		return text
	}
	return hiddenText
}

func hideEach(texts []string) []string { return slices.Repeat([]string{hiddenTopic}, len(texts)) }

func hidePartitions(all []blockedReport) (hidden []blockedReport) {
	for _, p := range all {
		hidden = append(hidden, blockedReport{Partition: hiddenTopic, Reason: p.Reason, Why: hiddenText})
	}
	return hidden
}
