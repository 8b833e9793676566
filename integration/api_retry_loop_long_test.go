//go:build long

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

// resendInALoop sends one message 26 times and waits until the metrics show it.
func (f *filter) resendInALoop(t *testing.T) (key string) {
	t.Helper()
	key = "edifact:4098765000014:14/4012345000023:14/77001"
	for range 25 {
		f.check(t, "", "acme:edifact", key, shaOne)
	}
	f.check(t, "", "acme:edifact", key, shaTwo)
	for range 3 {
		require.Equal(t, "NEW", f.insist(t, "one attempt").verdict())
	}
	for status, want := range map[string]float64{"NEW": 1, "SEEN": 24, "DRIFT": 1} {
		f.awaitMetric(t, "dedup_scope_messages_total", []string{`tenant="acme"`, `flow="edifact"`, `status="` + status + `"`}, func(n float64) bool { return n == want })
	}
	f.awaitMetric(t, "dedup_messages_total", nil, func(n float64) bool { return n == 27 })
	f.awaitMetric(t, "dedup_retry_loop_keys", nil, func(n float64) bool { return n == 1 })
	return key
}

// With no filter anywhere, a caller's resends are counted, the log names the partner and
// the list names the key.
func TestServePartnerInALoop(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	f := b.serve(t)
	key := f.resendInALoop(t)
	line := loopLines(f.text(t))
	require.Len(t, line, 1)
	require.Contains(t, line[0], "4098765000014")
	groups := f.asked(t, "/v1/sightings", "groupBy", "key", "minRepeats", "20")["groups"]
	require.Len(t, groups, 1)
	require.Contains(t, fmt.Sprint(groups), "key:"+key)
	t.Logf("%s%v", line[0], groups)
	f.term(t)
}

const stormTest = `rule_files: [%q]
tests:
  - interval: 1m
    input_series: [%s]
    alert_rule_test:
      - eval_time: 11m
        alertname: DedupRetryStorm
        exp_alerts:
          - exp_labels: {severity: ticket, tenant: acme, flow: edifact}
            exp_annotations: {summary: "acme:edifact is resending in a loop", runbook: "docs/operator/runbook.md#loop"}
`

// stormFires has promtool evaluate the delivered rules on the process's metrics, as if
// they stayed as they are for eleven minutes.
func (f *filter) stormFires(t *testing.T) error {
	t.Helper()
	_, metrics, err := f.get(t.Context(), "/metrics")
	require.NoError(t, err)
	var series []string
	for line := range strings.Lines(metrics) {
		if at := strings.LastIndexByte(line, ' '); strings.HasPrefix(line, "dedup_") {
			series = append(series, fmt.Sprintf("{series: %q, values: %s+0x12}", line[:at], strings.TrimSpace(line[at:])))
		}
	}
	rules, err := filepath.Abs("../deploy/prometheus/dedup-ledger.rules.yml")
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "storm.yml")
	require.NoError(t, os.WriteFile(file, fmt.Appendf(nil, stormTest, rules, strings.Join(series, ", ")), 0o600))
	if out, err := exec.CommandContext(t.Context(), "promtool", "test", "rules", file).CombinedOutput(); err != nil {
		return fmt.Errorf("promtool: %w\n%s", err, out)
	}
	return nil
}

// The alert fires on what /metrics shows, with no filter anywhere.
func TestServePartnerInALoopRaisesTheAlert(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{})
	f := b.serve(t)
	require.ErrorAs(t, f.stormFires(t), new(*exec.ExitError), "negative control: no loop, no alert")
	f.resendInALoop(t)
	require.NoError(t, f.stormFires(t))
	f.term(t)
}
