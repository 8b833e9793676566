//go:build tools

package prometheus

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// promtool runs Prometheus's tool in a folder.
func promtool(t *testing.T, folder string, args ...string) (said string, err error) {
	t.Helper()
	tool, err := exec.LookPath("promtool")
	require.NoError(t, err, "promtool is missing: `make services` installs Debian's package prometheus; elsewhere install Prometheus")
	cmd := exec.CommandContext(t.Context(), tool, args...)
	cmd.Dir = folder
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestRules(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{
		{"check", "rules", rulesFile},
		{"check", "config", "prometheus.yml"},
		{"test", "rules", shortTest, longTest},
	} {
		said, err := promtool(t, ".", args...)
		require.NoError(t, err, "%v: %s", args, said)
		t.Log(said)
	}
}

// TestRulesBite is the negative control: promtool finds what does not hold.
func TestRulesBite(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ what, from, to, tests, says string }{
		{"another border", "dedup_ledger_blocked_seconds) > 30", "dedup_ledger_blocked_seconds) > 300", shortTest, "DedupLedgerBlocked"},
		{"replicas summed", "max by (topic) (dedup_gap", "sum by (topic) (dedup_gap", shortTest, "DedupRecordsLostUnread"},
		{"a share of everything", `status=~"NEW|SEEN|DRIFT"`, `status=~"NEW|SEEN|DRIFT|INVALID"`, shortTest, "repeat_ratio"},
		{"no look at the week before", "> 100\n            and sum(increase(dedup_messages_total{status=\"NEW\"}", ">= 0\n            and sum(increase(dedup_messages_total{status=\"NEW\"}", longTest, "DedupDuplicatesVanished"},
		{"no expression", "expr: min(dedup_months_ahead_days) <", "expr: min(dedup_months_ahead_days <", shortTest, "parse"},
	} {
		t.Run(c.what, func(t *testing.T) {
			t.Parallel()
			text := read(t, rulesFile)
			require.Contains(t, text, c.from)
			folder := t.TempDir()
			write(t, folder, rulesFile, strings.Replace(text, c.from, c.to, 1))
			write(t, folder, c.tests, read(t, c.tests))
			said, err := promtool(t, folder, "test", "rules", c.tests)
			require.Error(t, err, said)
			require.Contains(t, said, c.says)
		})
	}
}

func write(t *testing.T, folder, name, text string) {
	t.Helper()
	require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600))
}
