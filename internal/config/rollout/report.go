package rollout

import (
	"log/slog"

	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/internal/keys/rules"
)

// RegisterMetric exports the fingerprint, so that processes with different rules stand
// out.
func (m *KeyRules) RegisterMetric(reg prometheus.Registerer) {
	g := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "dedup_config_info", Help: "Always 1; labelled with the fingerprint of the key rules."}, []string{"fingerprint"})
	reg.MustRegister(prometheus.CollectorFunc(func(ch chan<- prometheus.Metric) {
		inUse := g.WithLabelValues(m.InUse())
		inUse.Set(1)
		ch <- inUse
	}))
}

// maxWindows bounds the series of dedup_flow_window_seconds.
const maxWindows = 100

// RegisterWindows exports the window of each rule in use. Of two rules with the same selector, the
// first wins.
func RegisterWindows(reg prometheus.Registerer, set *rules.Set) {
	reg.MustRegister(prometheus.CollectorFunc(func(ch chan<- prometheus.Metric) { windowsOf(set).Collect(ch) }))
}

func windowsOf(set *rules.Set) prometheus.Collector {
	g := prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "dedup_flow_window_seconds", Help: "Window of a rule, by its match and key; the first 100 rules that set one.",
	}, []string{"match", "key"})
	shown := map[[2]string]bool{}
	for _, r := range set.Rules() {
		of := [2]string{r.Match.Value, r.Key.Value}
		if !r.Window.Set || shown[of] || len(shown) == maxWindows {
			continue
		}
		shown[of] = true
		g.WithLabelValues(of[0], of[1]).Set(r.Window.Value.Seconds())
	}
	return g
}

// WarnObserving logs and counts the rules that are not enforced.
func WarnObserving(log *slog.Logger, reg prometheus.Registerer, set *rules.Set) {
	reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "dedup_observe_rules", Help: "Rules in use with mode: observe: their duplicates are marked and sent to the clean topic."},
		func() float64 { return float64(len(set.Observing())) }))
	for _, r := range set.Observing() {
		log.Warn("observing, not enforcing: duplicates and INVALID records also go to the clean topic, marked by dedup-status",
			"match", r.Match.Value, "key", r.Key.Value, "rule", r.Mode.At.String())
	}
}
