package main

import (
	"fmt"
	"io"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/bench/traffic"
	"dedupledger/internal/dev/rig"
	"dedupledger/topics"
)

func TestPairedRatio(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		a, b                    []float64
		estimate, standardError float64
	}{
		"the machine's speed cancels": {[]float64{103, 206, 51.5}, []float64{100, 200, 50}, 1.03, 0},
		"twice and half are even":     {[]float64{2, 1}, []float64{1, 2}, 1, math.Ln2},
		"the error scales":            {[]float64{1, 2, 4}, []float64{1, 1, 1}, 2, 2 * math.Ln2 / math.Sqrt(3)},
	} {
		estimate, standardError := pairedRatio(c.a, c.b)
		require.InDelta(t, c.estimate, estimate, 1e-9, name)
		require.InDelta(t, c.standardError, standardError, 1e-9, name)
	}
}

func TestComparisonDividesTheWorkingTreeByEachBase(t *testing.T) {
	t.Parallel()
	at := func(filter time.Duration, n int64) cost {
		return cost{cpu: perMessage(1e6, filter, 8*time.Second, 2*time.Second), peak: n * mb, cached: n}
	}
	c := comparison{builds: []rig.Binary{{Name: "new"}, {Name: "a"}, {Name: "b"}}, rounds: [][]cost{
		{at(20*time.Second, 90), at(10*time.Second, 1), at(50*time.Second, 1)},
		{at(20*time.Second, 70), at(10*time.Second, 1), at(50*time.Second, 1)},
	}}
	var table strings.Builder
	c.print(&table)
	require.Contains(t, table.String(), "| new | 30.0 | 20.0 | 8.0 | 2.0 | 90 | 70 |")
	require.Contains(t, table.String(), "| new / a | 1.500 ± 0.000 | 2.000 ± 0.000 | 1.000 ± 0.000 |")
	require.Contains(t, table.String(), "| new / b | 0.500 ± 0.000 | 0.400 ± 0.000 |")
}

// verdictsOf reads outputs that are written as "topic origin status [original]", with commas between.
func verdictsOf(outputs string) verdicts {
	all, names := verdicts{}, []string{topics.HeaderOrigin, topics.HeaderStatus, topics.HeaderFirstOrigin}
	for output := range strings.SplitSeq(outputs, ",") {
		fields := strings.Fields(output)
		r := &kgo.Record{Topic: fields[0]}
		for i, value := range fields[1:] {
			r.Headers = append(r.Headers, kgo.RecordHeader{Key: names[i], Value: []byte(value)})
		}
		all.add(r)
	}
	return all
}

func TestVerdictCheckFindsEachDifference(t *testing.T) {
	t.Parallel()
	right := verdictsOf("clean.a r/0 NEW, clean.a r/1 NEW, duplicates.a r/2 SEEN r/0")
	require.NoError(t, right.sameAs(verdictsOf("duplicates.b r/2 SEEN r/0, clean.b r/1 NEW, clean.b r/0 NEW")))
	require.NoError(t, right.match(2, 1))
	for name, c := range map[string]struct {
		outputs, record string
		sameCounts      bool
	}{
		"lost":           {"duplicates r/2 SEEN r/0", "r/1", false},
		"doubled":        {"clean r/1 NEW, clean r/1 NEW, duplicates r/2 SEEN r/0", "r/1", false},
		"surplus":        {"clean r/1 NEW, duplicates r/2 SEEN r/0, dead-letter r/3 INVALID", "r/3", false},
		"other status":   {"clean r/1 NEW, duplicates r/2 DRIFT r/0", "r/2", false},
		"other output":   {"clean r/1 NEW, clean r/2 SEEN r/0", "r/2", false},
		"other original": {"clean r/1 NEW, duplicates r/2 SEEN r/1", "r/2", true},
		"swapped":        {"clean r/2 NEW, duplicates r/1 SEEN r/0", "r/1", true},
	} {
		wrong := verdictsOf("clean r/0 NEW, " + c.outputs)
		require.ErrorContains(t, right.sameAs(wrong), c.record+":", name)
		require.ErrorContains(t, wrong.sameAs(right), c.record+":", name)
		require.Equal(t, c.sameCounts, wrong.match(2, 1) == nil, name)
	}
}

func TestCompareOptions(t *testing.T) {
	t.Parallel()
	o, err := parseCompare(strings.Fields("-base .,main"), io.Discard)
	require.NoError(t, err)
	require.Equal(t, &compareOptions{[]string{".", "main"}, compareWorkloads(150_000, defaultTenants)[:3], 6}, o)
	o, err = parseCompare(strings.Fields("-base . -workloads listed -rounds 2 -records 5000 -tenants 7"), io.Discard)
	require.NoError(t, err)
	require.Equal(t, &compareOptions{[]string{"."}, compareWorkloads(5000, 7)[11:12], 2}, o)
	for args, cause := range map[string]string{
		"": "BASE", "-base=": "BASE", "-base a,": "BASE", "-base a more": "more",
		"-base a -rounds 1": "-rounds", "-base a -records 0": "-records", "-base a -workloads csv": "csv",
		"-base a -tenants 0": "-tenants",
	} {
		_, err := parseCompare(strings.Fields(args), io.Discard)
		require.ErrorContains(t, err, cause, args)
	}
}

// A wrong count would send every message down the body hash's path for damaged envelopes.
func TestDocumentsHaveTheirSizeAndSegmentCount(t *testing.T) {
	t.Parallel()
	flows := traffic.Flows()
	for n := int64(0); n < 1e8; n = 2*n + 1 {
		for _, w := range compareWorkloads(0, defaultTenants) {
			require.Len(t, w.record(flows, n).Value, w.size, w.name)
		}
		edifact, x12 := string(traffic.Interchange(&flows[0], n, 2048)), string(traffic.X12(&flows[0], n, 2048))
		require.Contains(t, edifact, fmt.Sprintf("'UNT+%d+", strings.Count(edifact, "'")-3), "all but UNA, UNB and UNZ")
		require.Contains(t, x12, fmt.Sprintf("~SE*%d*", strings.Count(x12, "~")-4), "all but ISA, GS, GE and IEA")
	}
}
