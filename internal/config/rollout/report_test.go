package rollout

import (
	"fmt"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

// The first of two equal selectors wins, and the number of series is capped.
func TestShowWindows(t *testing.T) {
	t.Parallel()
	var flows strings.Builder
	flows.WriteString("flows:\n  - {match: 'acme:*', key: 'edifact:40*', window: 1d}\n  - {match: 'acme:*', key: 'edifact:40*', window: 9d}\n  - {match: 'b:*', mode: observe}\n")
	_, few, _ := configured(t, flows.String())
	for i := range 200 {
		fmt.Fprintf(&flows, "  - {match: 't%d:*', window: 2d}\n", i)
	}
	_, many, _ := configured(t, flows.String())

	reg := prometheus.NewRegistry()
	RegisterWindows(reg, few)
	require.Equal(t, map[string]float64{
		"acme:* edifact:40*": 86400, "*:* as2:*": 7 * 86400, "*:* as4:*": 30 * 86400, "*:* edifact:*": 60 * 86400, "*:* x12:*": 60 * 86400,
		"*:* {ubl,cii,inv}:*": 90 * 86400, "*:* document:*": 90 * 86400, "*:* {fatturapa,ksef}:*": 90 * 86400, "*:* ": 30 * 86400,
	}, gathered(t, reg))
	reg = prometheus.NewRegistry()
	RegisterWindows(reg, many)
	require.Len(t, gathered(t, reg), maxWindows)
}

// gathered returns the only metric's values by match and key.
func gathered(t *testing.T, reg *prometheus.Registry) map[string]float64 {
	t.Helper()
	families, err := reg.Gather()
	require.NoError(t, err)
	require.Len(t, families, 1)
	all := map[string]float64{}
	for _, m := range families[0].GetMetric() {
		all[m.GetLabel()[1].GetValue()+" "+m.GetLabel()[0].GetValue()] = m.GetGauge().GetValue()
	}
	return all
}
