package doctor

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/config"
	"dedupledger/internal/keys/rules"
)

func judgedTraffic(t *testing.T, settings string, traffic rules.Traffic) Findings {
	t.Helper()
	path := filepath.Join(t.TempDir(), "dedup.yaml")
	require.NoError(t, os.WriteFile(path, []byte("preset: hub\n"+settings), 0o600))
	c, _, err := config.Load(path, nil, "topics.raw")
	require.NoError(t, err)
	set, err := c.Rules()
	require.NoError(t, err)
	return JudgeTraffic(c, set, traffic)
}

func TestWhichFlowsAreKeptApart(t *testing.T) {
	t.Parallel()
	const observed, outside = "flows: [{match: 'a:{sftp,edi}', mode: observe}]", "flows: [{match: 'a:as2', aliases: []}]"
	for name, c := range map[string]struct {
		settings string
		traffic  rules.Traffic
		want     []string
	}{
		"one flow in each tenant":   {"", rules.Traffic{"a:edi": true, "b:as2": true}, nil},
		"two flows, no channel":     {"", rules.Traffic{"a:edi": true, "a:van": true}, []string{"a:edi", "a:van"}},
		"one of them is declared":   {"separate_flows: ['*:van']", rules.Traffic{"a:edi": true, "a:van": true}, nil},
		"a channel's older keys":    {"", rules.Traffic{"a:edi": true, "a:_documents": true}, []string{"a:edi"}},
		"acknowledgements only":     {"", rules.Traffic{"a:acks": false, "a:as2": true}, nil},
		"an observed channel":       {observed, rules.Traffic{"a:sftp": true, "a:as2": true}, nil},
		"misnamed and observed":     {observed, rules.Traffic{"a:sftp": true, "a:edi": true}, []string{"a:edi"}},
		"one namespace for all":     {"flows: [{match: 'a:*', namespace: n}]", rules.Traffic{"a:edi": true, "a:as2": true}, nil},
		"one flow, keyed by number": {outside, rules.Traffic{"a:as2": true}, nil},
		"one flow, by its envelope": {outside, rules.Traffic{"a:as2": false}, []string{"a:as2"}},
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
	found := judgedTraffic(t, "separate_flows: ['x:test']", traffic)
	require.Len(t, found, 11)
	require.Contains(t, found[0].Text, "9990 more")
	require.Contains(t, found[0].Repair, `["x:test", "t0:edi"`, "earlier declarations stay")
	require.Contains(t, found[10].Text, "9991")
}
