//go:build tools || long

package integration

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// awaitAlerts waits for a scrape on which exactly these alerts fire.
func (f *filter) awaitAlerts(t *testing.T, names ...string) {
	t.Helper()
	rules, err := filepath.Abs("../deploy/prometheus/dedup-ledger.rules.yml")
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "test.yml")
	var said []byte
	f.await(t, func() string { return fmt.Sprintf("alerts are not %v: %s", names, said) }, func() bool {
		_, scrape, err := f.get(t.Context(), "/metrics")
		if err != nil {
			return false
		}
		require.NoError(t, os.WriteFile(file, alertTest(rules, scrape, names), 0o600))
		said, err = exec.CommandContext(t.Context(), "promtool", "test", "rules", file).CombinedOutput()
		require.NotErrorIs(t, err, exec.ErrNotFound)
		return err == nil
	})
}

// alertTest is a promtool test in which the scraped state lasts for 15 minutes.
func alertTest(rules, scrape string, alerts []string) []byte {
	text := fmt.Appendf(nil, "rule_files: [%q]\ntests:\n- interval: 1m\n  input_series:\n", rules)
	for line := range strings.Lines(scrape) {
		if !strings.HasPrefix(line, "dedup_") || strings.Contains(line, "_bucket{") {
			continue
		}
		at := strings.LastIndexByte(line, ' ')
		series, value, step := line[:at], strings.TrimSpace(line[at:]), 0
		if name, _, _ := strings.Cut(series, "{"); strings.HasSuffix(name, "_seconds") && value != "0" {
			step = 60 // a running timer
		}
		text = fmt.Appendf(text, "  - {series: %q, values: '%s+%dx15'}\n", series, value, step)
	}
	text = append(text, "  promql_expr_test:\n  - expr: group by (alertname) (ALERTS{alertstate='firing'})\n    eval_time: 15m\n    exp_samples:\n"...)
	for _, name := range alerts {
		text = fmt.Appendf(text, "    - {labels: '{alertname=%q}', value: 1}\n", name)
	}
	return text
}
