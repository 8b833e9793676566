package main

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"dedupledger/internal/dev/rig"
)

// alertRules is the shipped rule file. promtool evaluates all of it, so a new alert needs no change here.
type alertRules struct {
	path    string
	metrics map[string]bool // that it names
}

func loadAlertRules(ctx context.Context) (alertRules, error) {
	if _, err := exec.LookPath("promtool"); err != nil {
		return alertRules{}, fmt.Errorf("the steady mode evaluates the alerts with Prometheus's promtool: %w", err)
	}
	root, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", "dedupledger").Output()
	if err != nil {
		return alertRules{}, fmt.Errorf("finding the checkout: %w", err)
	}
	a := alertRules{filepath.Join(strings.TrimSpace(string(root)), "deploy/prometheus/dedup-ledger.rules.yml"), map[string]bool{}}
	text, err := os.ReadFile(a.path)
	for _, name := range regexp.MustCompile(`\w+`).FindAllString(string(text), -1) {
		a.metrics[name] = true
	}
	return a, err
}

// series is the course of one metric since an event.
type series struct {
	name        string
	first, last float64
	fell        bool
}

// future returns three samples that show where the series leads. A counter has counted
// everything just now, and a duration that has only grown goes on for a year.
func (s series) future() string {
	start, end := s.last, s.last
	switch {
	case strings.HasSuffix(s.name, "_total"):
		start = 0
	case strings.HasSuffix(s.name, "_seconds") && s.last > s.first && !s.fell:
		end += 365 * 24 * 3600
	}
	return fmt.Sprintf("%f %f %f", start, s.last, end)
}

// scrapes holds the series of the latest scrape, by name and labels.
type scrapes struct{ series map[string]series }

func (s *scrapes) add(ctx context.Context, rules alertRules, filters []*rig.Process) error {
	var pages []string
	for _, f := range filters {
		code, page, err := f.Get(ctx, "/metrics")
		if err != nil {
			return err
		}
		if code != http.StatusOK {
			return fmt.Errorf("/metrics answers %d", code)
		}
		pages = append(pages, page)
	}
	return s.parse(rules, pages...)
}

func (s *scrapes) parse(rules alertRules, pages ...string) error {
	latest := map[string]series{}
	for instance, page := range pages {
		for line := range strings.Lines(page) {
			end := max(0, strings.LastIndexByte(line, ' '))
			name, labels, _ := strings.Cut(strings.TrimSuffix(line[:end], "}"), "{")
			// The dead letters of the event reject do need a person.
			if !rules.metrics[name] || strings.HasPrefix(name, "dedup_open_items") && strings.Contains(labels, strconv.Quote(rejectedTenant)) {
				continue
			}
			value, err := strconv.ParseFloat(strings.TrimSpace(line[end:]), 64)
			if err != nil {
				return fmt.Errorf("reading %s: %w", name, err)
			}
			id := fmt.Sprintf(`%s{instance="%d",%s}`, name, instance, labels)
			latest[id] = series{name, value, value, false}
			if old, known := s.series[id]; known {
				latest[id] = series{name, old.first, value, old.fell || value < old.last}
			}
		}
	}
	s.series = latest
	return nil
}

// evaluate returns an error that names the alerts whose condition is true, however long their "for" is.
func (a alertRules) evaluate(ctx context.Context, dir string, seen *scrapes) error {
	text := fmt.Appendf(nil, "rule_files: [%q]\ntests:\n- interval: 1m\n  input_series:\n", a.path)
	for id, s := range seen.series {
		text = fmt.Appendf(text, "  - {series: %q, values: %q}\n", id, s.future())
	}
	text = append(text, "  promql_expr_test: [{expr: ALERTS, eval_time: 2m, exp_samples: []}]\n"...)
	file := filepath.Join(dir, "alerts.yml")
	if err := os.WriteFile(file, text, 0o600); err != nil {
		return err
	}
	said, err := exec.CommandContext(ctx, "promtool", "test", "rules", file).CombinedOutput()
	if err == nil {
		return nil
	}
	if _, alerts, found := strings.Cut(string(said), "got:"); found {
		return fmt.Errorf("these conditions stay true: %s", strings.TrimSpace(alerts))
	}
	return fmt.Errorf("promtool: %w\n%s", err, said)
}
