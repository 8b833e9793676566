package health

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/processor"
)

type recoveringFilter struct{}

func (recoveringFilter) Status() processor.Status {
	return processor.Status{Sessions: 1, Running: []string{"raw/0"}, Waiting: []string{"raw/1"}}
}

func TestFindings(t *testing.T) {
	t.Parallel()
	reg := prometheus.NewRegistry()
	for name, value := range map[string]float64{"dedup_observe_rules": 1, "dedup_months_ahead_days": 90, "dedup_foreign_offsets_total": 0} {
		reg.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: name}, func() float64 { return value }))
	}
	r := ForFilter()
	r.FilterStarted(recoveringFilter{}, pingsSucceed, func() string { return "unreachable" }, func() (string, bool) { return "unreachable", false })
	areas := map[string][]string{}
	for _, f := range r.Findings(reg) {
		areas[f.Level] = append(areas[f.Level], f.Area)
	}
	require.Equal(t, map[string][]string{
		client.LevelOK:   {"PostgreSQL", "Filter", "Months"},
		client.LevelWarn: {"Redis", "Partitions", "Observe mode"},
		client.LevelFail: {"Kafka"},
	}, areas)
}

func TestRunningWithoutRedisIsNoWarning(t *testing.T) {
	t.Parallel()
	r := ForFilter()
	r.FilterStarted(recoveringFilter{}, pingsSucceed, func() string { return NoRedis }, func() (string, bool) { return "", false })
	require.Contains(t, r.Findings(prometheus.NewRegistry()), client.Finding{Level: client.LevelOK, Area: "Redis", Text: "Not configured"})
}

func TestFindingsOfAFilterWithReplacedRules(t *testing.T) {
	t.Parallel()
	r := ForFilter()
	r.SetWaiting("rules", "a is active, not b")
	var areas []string
	for _, f := range r.Findings(prometheus.NewRegistry()) {
		require.Equal(t, client.LevelWarn, f.Level)
		areas = append(areas, f.Area)
	}
	require.Equal(t, []string{"Key rules"}, areas)
}

func TestMerge(t *testing.T) {
	t.Parallel()
	ok := func(area string) client.Finding {
		return client.Finding{Level: client.LevelOK, Area: area, Text: "Connected"}
	}
	fail := func(area, text string) client.Finding {
		return client.Finding{Level: client.LevelFail, Area: area, Text: text}
	}
	merged := func(installation client.Finding, own ...client.Finding) []client.Finding {
		return Merge(client.Findings{Items: []client.Finding{installation}}, own).Items
	}
	require.Equal(t, []client.Finding{ok("Kafka"), fail("PostgreSQL", "unreachable")}, merged(ok("Kafka"), ok("Kafka"), fail("PostgreSQL", "unreachable")))
	require.Equal(t, []client.Finding{fail("Kafka", "refused")}, merged(ok("Kafka"), fail("Kafka", "refused")))
	require.Equal(t, []client.Finding{fail("Kafka", "silent")}, merged(fail("Kafka", "silent"), ok("Kafka")))
	blocked := fail("Partitions", blockedText("raw/0", "why"))
	require.Equal(t, []client.Finding{blocked}, merged(blocked, blocked))
}
