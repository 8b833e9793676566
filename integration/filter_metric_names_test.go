package integration

import (
	"encoding/json"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

// rulesAndPanels are the expressions of the alerts and of the dashboard, each by
// where it stands, and the names that recording rules make.
func rulesAndPanels(t *testing.T) (exprs map[string]string, recorded []string) {
	t.Helper()
	exprs = map[string]string{}
	text, err := os.ReadFile("../deploy/prometheus/dedup-ledger.rules.yml")
	require.NoError(t, err)
	var rules struct {
		Groups []struct {
			Rules []struct{ Record, Alert, Expr string }
		}
	}
	require.NoError(t, yaml.Unmarshal(text, &rules))
	for _, r := range rules.Groups[0].Rules {
		exprs["rule "+r.Record+r.Alert] = r.Expr
		if r.Record != "" {
			recorded = append(recorded, r.Record)
		}
	}
	text, err = os.ReadFile("../deploy/grafana/dashboard.json")
	require.NoError(t, err)
	var board struct {
		Panels []struct {
			Title   string
			Targets []struct{ RefID, Expr string }
		}
		Templating struct {
			List []struct{ Name, Definition string }
		}
	}
	require.NoError(t, json.Unmarshal(text, &board))
	for _, p := range board.Panels {
		for _, target := range p.Targets {
			exprs["panel "+p.Title+" "+target.RefID] = target.Expr
		}
	}
	for _, v := range board.Templating.List {
		exprs["variable "+v.Name] = v.Definition
	}
	require.Greater(t, len(exprs), 60)
	return exprs, recorded
}

var metricName = regexp.MustCompile(`\b(?:dedup|go|process|kafka)[_:][a-z0-9_:]+`)

// unnamed are the metrics of expressions that nobody has: neither a recording
// rule nor a filter, but for those that the table knows to be seldom.
func unnamed(exprs map[string]string, has func(name string) bool) (wrong []string) {
	for _, where := range slices.Sorted(maps.Keys(exprs)) {
		for _, name := range metricName.FindAllString(exprs[where], -1) {
			base := name
			for _, suffix := range []string{"_bucket", "_sum", "_count"} {
				base = strings.TrimSuffix(base, suffix)
			}
			if !has(name) && !has(base) {
				wrong = append(wrong, where+": "+name)
			}
		}
	}
	return wrong
}

// TestNamedMetricsExist: what alerts and dashboard ask for is in /metrics.
func TestNamedMetricsExist(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	f := b.start(t, 0)
	b.produce(t, orders("acme:edifact", 0, 2)...)
	b.check(t)
	f.awaitMetric(t, "dedup_messages_total", nil, func(n float64) bool { return n == float64(len(b.books())) })
	_, text, err := f.get(t.Context(), "/metrics")
	require.NoError(t, err)
	f.term(t)

	shown := map[string]bool{}
	for _, m := range regexp.MustCompile(`(?m)^# TYPE (\w+)`).FindAllStringSubmatch(text, -1) {
		shown[m[1]] = true
	}
	exprs, recorded := rulesAndPanels(t)
	table := metricsTable(t)
	has := func(name string) bool {
		of := table[name]
		return shown[name] || slices.Contains(recorded, name) || of != nil && of.seldom
	}
	require.Empty(t, unnamed(exprs, has))

	require.Equal(t, []string{"a: dedup_no_such_total", "b: dedup:repeat:1h"}, unnamed(map[string]string{
		"a": "rate(dedup_no_such_total[5m]) / dedup_batch_seconds_count", "b": "dedup:repeat:1h or dedup:repeat_ratio:15m",
	}, has), "negative control")
}
