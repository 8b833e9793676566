package doctor

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/config"
	"dedupledger/internal/keys/rules"
)

func hubWith(t *testing.T, settings string) (*config.Config, *rules.Set) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "dedup.yaml")
	require.NoError(t, os.WriteFile(path, []byte("preset: hub\n"+settings), 0o600))
	c, _, err := config.Load(path, nil, "topics.raw")
	require.NoError(t, err)
	set, err := c.Rules()
	require.NoError(t, err)
	return c, set
}

func judgedTraffic(t *testing.T, settings string, traffic rules.Traffic) Findings {
	t.Helper()
	c, set := hubWith(t, settings)
	return JudgeTraffic(c, set, traffic)
}

// emptyLedger counts the statements that read it.
type emptyLedger struct {
	Querier
	reads int
}

func (l *emptyLedger) Query(context.Context, string, ...any) (pgx.Rows, error) {
	l.reads++
	return noRows{}, nil
}

type noRows struct{ pgx.Rows }

func (noRows) Next() bool                    { return false }
func (noRows) Err() error                    { return nil }
func (noRows) Close()                        {}
func (noRows) CommandTag() pgconn.CommandTag { return pgconn.CommandTag{} }

func TestTheLedgerIsSampledOnlyIfARuleKeepsAFlowApart(t *testing.T) {
	t.Parallel()
	for settings, reads := range map[string]int{
		"": 0,
		"builtin_rules: false\nflows: [{match: 'a:as2', window: 30d}]": 0,
		"flows: [{match: 'a:as2', aliases: [document]}]":               0,
		"flows: [{match: 'a:as2', aliases: []}]":                       1,
	} {
		_, set := hubWith(t, settings)
		var l emptyLedger
		_, err := AskTraffic(t.Context(), &l, set, false, func(string) bool { return true })
		require.NoError(t, err)
		require.Equal(t, reads, l.reads, settings)
	}
}

func TestWhichFlowsAreKeptApart(t *testing.T) {
	t.Parallel()
	const outside = "flows: [{match: 'a:as2', aliases: []}]"
	for name, c := range map[string]struct {
		settings string
		traffic  rules.Traffic
		want     []string
	}{
		"two flows, no channel":         {"", rules.Traffic{"a:edi": true, "a:van": true}, nil},
		"a namespace":                   {"flows: [{match: 'a:edi', namespace: n}]", rules.Traffic{"a:edi": true, "a:as2": true}, nil},
		"beside another flow":           {outside, rules.Traffic{"a:as2": true, "a:van": true}, []string{"a:as2"}},
		"beside a channel's older keys": {outside, rules.Traffic{"a:as2": true, "a:_documents": true}, []string{"a:as2"}},
		"beside acknowledgements":       {outside, rules.Traffic{"a:as2": true, "a:acks": false}, nil},
		"it is declared":                {outside + "\nseparate_flows: ['*:as2']", rules.Traffic{"a:as2": true, "a:van": true}, nil},
		"one flow, keyed by number":     {outside, rules.Traffic{"a:as2": true}, nil},
		"one flow, by its envelope":     {outside, rules.Traffic{"a:as2": false}, []string{"a:as2"}},
	} {
		var got []string
		for _, f := range judgedTraffic(t, c.settings, c.traffic) {
			scopes, _, _ := strings.Cut(f.Text, ": ")
			got = append(got, scopes)
		}
		require.Equal(t, c.want, got, name)
	}
}

func TestTheReportOfTwentyThousandFlowsIsShort(t *testing.T) {
	t.Parallel()
	traffic := rules.Traffic{}
	for i := range 10_000 {
		traffic[fmt.Sprintf("t%d:edi", i)], traffic[fmt.Sprintf("t%d:own%[1]d", i)] = true, true
	}
	found := judgedTraffic(t, "separate_flows: ['x:test']\nflows: [{match: '*:edi', aliases: []}]", traffic)
	require.Len(t, found, 1)
	require.Contains(t, found[0].Text, "9990 more")
	require.Contains(t, found[0].Repair, `["x:test", "t0:edi"`, "earlier declarations stay")
}
