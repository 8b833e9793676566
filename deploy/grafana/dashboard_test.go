// Package grafana holds the dashboard to Grafana's model as far as it uses it,
// and its expressions to Prometheus's own tool. That each metric it names exists
// is a test of integration, which asks a running filter.
package grafana

import (
	"encoding/json"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

type dashboard struct {
	UID, Title string
	Panels     []panel
	Templating struct{ List []struct{ Name, Type string } }
}

type panel struct {
	ID          int
	Type, Title string
	Datasource  struct{ Type, UID string }
	GridPos     struct{ H, W, X, Y int }
	FieldConfig struct{ Defaults struct{ Unit string } }
	Targets     []struct{ RefID, Expr, LegendFormat string }
}

func readDashboard(t *testing.T) *dashboard {
	t.Helper()
	text, err := os.ReadFile("dashboard.json")
	require.NoError(t, err)
	var d dashboard
	require.NoError(t, json.Unmarshal(text, &d))
	require.Equal(t, "dedup-ledger", d.UID)
	return &d
}

// TestDashboard: each panel has a place of its own, a source and something to show.
func TestDashboard(t *testing.T) {
	t.Parallel()
	d := readDashboard(t)
	ids, taken, rows := map[int]bool{}, map[[2]int]string{}, 0
	for _, p := range d.Panels {
		require.False(t, ids[p.ID], p.Title)
		ids[p.ID] = true
		require.LessOrEqual(t, p.GridPos.X+p.GridPos.W, 24, p.Title)
		for x := range p.GridPos.W {
			for y := range p.GridPos.H {
				at := [2]int{p.GridPos.X + x, p.GridPos.Y + y}
				require.Empty(t, taken[at], "%s lies on another panel", p.Title)
				taken[at] = p.Title
			}
		}
		if p.Type == "row" {
			rows++
			continue
		}
		require.Equal(t, "${datasource}", p.Datasource.UID, p.Title)
		require.NotEmpty(t, p.Targets, p.Title)
		require.NotEmpty(t, p.FieldConfig.Defaults.Unit, p.Title)
		for _, target := range p.Targets {
			require.NotEmpty(t, target.LegendFormat, p.Title)
		}
	}
	require.Equal(t, 8, rows)
	require.Len(t, d.Templating.List, 2)
}
