//go:build tools

package grafana

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestExpressions: Prometheus can read each one.
func TestExpressions(t *testing.T) {
	t.Parallel()
	var exprs []string
	for _, p := range readDashboard(t).Panels {
		for _, target := range p.Targets {
			exprs = append(exprs, target.Expr)
		}
	}
	require.Greater(t, len(exprs), 40)
	said, err := checked(t, exprs)
	require.NoError(t, err, said)

	said, err = checked(t, append(exprs, "sum by (topic (dedup_lag_records)"))
	require.Error(t, err, "negative control")
	require.Contains(t, said, "parse")
}

// checked puts expressions into rules for promtool, each variable with a value.
func checked(t *testing.T, exprs []string) (said string, err error) {
	t.Helper()
	var rules bytes.Buffer
	rules.WriteString("groups:\n- name: dashboard\n  rules:\n")
	for i, expr := range exprs {
		fmt.Fprintf(&rules, "  - record: panel:%d\n    expr: %q\n", i, strings.ReplaceAll(expr, "$tenant", "acme|beta"))
	}
	file := filepath.Join(t.TempDir(), "rules.yml")
	require.NoError(t, os.WriteFile(file, rules.Bytes(), 0o600))
	tool, err := exec.LookPath("promtool")
	require.NoError(t, err, "promtool is missing: `make services` installs Debian's package prometheus; elsewhere install Prometheus")
	out, err := exec.CommandContext(t.Context(), tool, "check", "rules", file).CombinedOutput()
	return string(out), err
}
