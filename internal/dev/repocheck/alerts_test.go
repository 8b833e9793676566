package repocheck

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"
)

// alert is what a person gets to see of a rule.
type alert struct {
	Alert, Expr         string
	Labels, Annotations map[string]string
}

func readAlerts(t *testing.T) (all []alert) {
	t.Helper()
	var file struct{ Groups []struct{ Rules []alert } }
	require.NoError(t, yaml.Unmarshal([]byte(readRoot(t, "deploy/prometheus/dedup-ledger.rules.yml")), &file))
	for _, g := range file.Groups {
		for _, r := range g.Rules {
			if r.Alert != "" {
				all = append(all, r)
			}
		}
	}
	require.NotEmpty(t, all)
	return all
}

// TestAlertsHaveRunbookSections: each alert leads to a section of its own page,
// whose table names the alert.
func TestAlertsHaveRunbookSections(t *testing.T) {
	t.Parallel()
	runbook := readRoot(t, "docs/operator/runbook.md")
	for _, a := range readAlerts(t) {
		require.Empty(t, wrongAlert(runbook, a))
	}
	good := readAlerts(t)[0]
	for _, bad := range []alert{
		{Alert: good.Alert, Labels: good.Labels, Annotations: map[string]string{"summary": "x", "runbook": "docs/operator/runbook.md#no-such"}},
		{Alert: good.Alert, Labels: good.Labels, Annotations: map[string]string{"summary": "x", "runbook": "docs/operator/runbook.md#months"}},
		{Alert: good.Alert, Labels: good.Labels, Annotations: map[string]string{"runbook": "docs/operator/runbook.md#down"}},
		{Alert: good.Alert, Annotations: good.Annotations},
		{Alert: "DedupUnheardOf", Labels: good.Labels, Annotations: good.Annotations},
	} {
		require.NotEmpty(t, wrongAlert(runbook, bad), "negative control: %v", bad)
	}
}

func wrongAlert(runbook string, a alert) string {
	section, ok := strings.CutPrefix(a.Annotations["runbook"], "docs/operator/runbook.md#")
	row := regexp.MustCompile("(?m)^\\| .*`" + a.Alert + "`.*\\]\\(#" + regexp.QuoteMeta(section) + "\\) \\|$")
	switch {
	case !ok || !slices.Contains(headings(runbook), section):
		return a.Alert + ": the runbook has no section " + a.Annotations["runbook"]
	case !row.MatchString(runbook):
		return a.Alert + ": the table of docs/operator/runbook.md does not name it with #" + section
	case a.Annotations["summary"] == "":
		return a.Alert + " has no summary"
	case a.Labels["severity"] != "page" && a.Labels["severity"] != "ticket":
		return a.Alert + " has no severity"
	}
	return ""
}
