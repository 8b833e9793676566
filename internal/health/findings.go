package health

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/client"
)

// Thresholds of warnings.
const (
	lagSeconds = 60
	monthsDays = 31
)

type findings []client.Finding

// add ignores an empty text.
func (fs *findings) add(level, area, text string) {
	if text != "" {
		*fs = append(*fs, client.Finding{Level: level, Area: area, Text: text})
	}
}

// service adds a /readyz member, which is "ok" or describes a problem.
func (fs *findings) service(area, state, level string) {
	if state == "ok" {
		level, state = client.LevelOK, "Connected"
	}
	fs.add(level, area, state)
}

// Findings describes the process from its readiness and metrics. It queries no service.
func (r *Readiness) Findings(metrics prometheus.Gatherer) []client.Finding {
	fs := findings{}
	switch body, _ := r.body(); b := body.(type) {
	case report:
		fs.service("Kafka", b.Kafka, client.LevelFail)
		fs.addTiers(b.Postgres, b.Redis, b.Waiting)
		fs.addFilter(&b)
	case apiReport:
		fs.addTiers(b.Postgres, b.Redis, b.Waiting)
	}
	fs.addMetrics(metrics)
	return fs
}

func (fs *findings) addTiers(postgres, redis string, waiting map[string]string) {
	fs.service("PostgreSQL", postgres, client.LevelFail)
	fs.service("Redis", redis, client.LevelWarn)
	for _, what := range slices.Sorted(maps.Keys(waiting)) {
		fs.add(client.LevelWarn, "Startup", what+": "+waiting[what])
	}
}

func (fs *findings) addFilter(b *report) {
	if b.Failing != "" {
		fs.add(client.LevelFail, "Filter", "No commit "+b.Failing)
	} else if b.Sessions > 0 {
		fs.add(client.LevelOK, "Filter", fmt.Sprintf("Running partitions: %d", len(b.Running)))
	}
	for _, p := range slices.Concat(b.Held, b.Stuck) {
		fs.add(client.LevelFail, "Partitions", p.Partition+" is blocked: "+p.Why)
	}
	if len(b.Pending) > 0 {
		fs.add(client.LevelWarn, "Partitions", "Starting or recovering: "+strings.Join(b.Pending, ", "))
	}
	fs.add(client.LevelFail, "Consumer group", strings.Join(b.Strangers, "; "))
	fs.add(client.LevelFail, "Missing ACLs", b.Rights)
	fs.add(client.LevelFail, "Open transactions", strings.Join(b.Pinned, "; "))
}

func (fs *findings) addMetrics(metrics prometheus.Gatherer) {
	families, _ := metrics.Gather() // a failed collector does not affect the others
	for _, family := range families {
		var most float64
		for _, m := range family.GetMetric() {
			most = max(most, m.GetGauge().GetValue(), m.GetCounter().GetValue())
		}
		switch name := family.GetName(); {
		case name == "dedup_config_info":
			fs.add(client.LevelOK, "Key rules", "Fingerprint "+family.GetMetric()[0].GetLabel()[0].GetValue())
		case name == "dedup_oldest_unprocessed_seconds":
			fs.add(warnIf(most > lagSeconds), "Lag", fmt.Sprintf("Oldest unprocessed record: %.0f s", most))
		case name == "dedup_months_ahead_days":
			fs.add(warnIf(most < monthsDays), "Months", fmt.Sprintf("Ledger partitions cover the next %.0f days", most))
		case name == "dedup_observe_rules" && most > 0:
			fs.add(client.LevelWarn, "Observe mode", "Some flows forward their duplicates to clean")
		case name == "dedup_foreign_offsets_total" && most > 0:
			fs.add(client.LevelWarn, "Group offsets", "Another tool reset the offsets and the filter ignored it. To send records again, start a replay")
		}
	}
}

func warnIf(bad bool) string {
	if bad {
		return client.LevelWarn
	}
	return client.LevelOK
}
