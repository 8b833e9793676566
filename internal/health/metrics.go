package health

import (
	"net/http"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"

	"dedupledger/internal/api/auth"
)

// GuardedMetrics serves series that can name a tenant only to clients with access to all
// tenants, and the other series to anyone. A nil authenticator admits nobody.
func GuardedMetrics(all prometheus.Gatherer, authenticator *auth.Authenticator, topicsNameTenants bool) http.Handler {
	private := []string{"tenant", "flow", "scope", "match", "key"}
	if topicsNameTenants {
		private = append(private, "topic")
	}
	full := promhttp.HandlerFor(all, promhttp.HandlerOpts{})
	public := promhttp.HandlerFor(withoutLabels(all, private), promhttp.HandlerOpts{})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := public
		if authenticator != nil {
			if c, err := authenticator.Authenticate(r); err == nil && c.AllTenants() {
				h = full
			}
		}
		h.ServeHTTP(w, r)
	})
}

// withoutLabels omits the metrics that have any of these labels.
func withoutLabels(all prometheus.Gatherer, names []string) prometheus.GathererFunc {
	named := func(l *dto.LabelPair) bool { return slices.Contains(names, l.GetName()) }
	labelled := func(m *dto.Metric) bool { return slices.ContainsFunc(m.GetLabel(), named) }
	return func() ([]*dto.MetricFamily, error) {
		families, err := all.Gather()
		return slices.DeleteFunc(families, func(f *dto.MetricFamily) bool { return slices.ContainsFunc(f.GetMetric(), labelled) }), err
	}
}
