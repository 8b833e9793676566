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

func (fs *findings) fix(level, area, text, repair string) {
	*fs = append(*fs, client.Finding{Level: level, Area: area, Text: text, Repair: repair})
}

func blockedText(partition, why string) string { return partition + " is blocked: " + why }

// Merge adds a process's own findings to those of the installation.
func Merge(installation client.Findings, own []client.Finding) *client.Findings {
	all := slices.Clone(installation.Items)
	for _, f := range own {
		told := func(other client.Finding) bool {
			return other == f || other.Area == f.Area && f.Level == client.LevelOK
		}
		if !slices.ContainsFunc(installation.Items, told) {
			all = append(slices.DeleteFunc(all, func(other client.Finding) bool { return other.Area == f.Area && other.Level == client.LevelOK }), f)
		}
	}
	installation.Items = all
	return &installation
}

// service adds a /readyz member, which is "ok" or describes a problem.
func (fs *findings) service(area, state, level string) {
	switch state {
	case "ok":
		level, state = client.LevelOK, "Connected"
	case NoRedis:
		level, state = client.LevelOK, "Not configured"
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
		switch {
		case what == "rules":
			fs.add(client.LevelWarn, "Key rules", "This process is paused: "+waiting[what])
		case waiting["rules"] != "" && (what == "filter" || what == "api"): // not a startup that ends by itself
		default:
			fs.add(client.LevelWarn, "Startup", what+": "+waiting[what])
		}
	}
}

func (fs *findings) addFilter(b *report) {
	if b.Failing != "" {
		fs.add(client.LevelFail, "Filter", "No commit "+b.Failing)
	} else if b.Sessions > 0 {
		fs.add(client.LevelOK, "Filter", fmt.Sprintf("Partitions running in this process: %d", len(b.Running)))
	}
	for _, p := range slices.Concat(b.Held, b.Stuck) {
		fs.add(client.LevelFail, "Partitions", blockedText(p.Partition, p.Why))
	}
	if len(b.Pending) > 0 {
		fs.add(client.LevelWarn, "Partitions", "Starting or recovering: "+strings.Join(b.Pending, ", "))
	}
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
		case name == "dedup_months_ahead_days":
			fs.add(warnIf(most < monthsDays), "Months", fmt.Sprintf("Ledger partitions cover the next %.0f days", most))
		case name == "dedup_observe_rules" && most > 0:
			fs.add(client.LevelWarn, "Observe mode", "Some flows forward their duplicates to clean")
		case name == "dedup_split_lost_offsets_total" && most > 0:
			fs.fix(client.LevelWarn, areaSplit, "Files were deleted from an intake topic before they were split", "ask their senders to resend; the log has the offsets")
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
