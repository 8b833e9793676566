package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/bench/traffic"
	"dedupledger/internal/dev/rig"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func TestLargeLedgerGetsWhatDoctorAsksFor(t *testing.T) {
	t.Parallel()
	settings := func(o options) []string { return (&stage{o: &o}).postgresMemory()[:2] }
	require.Equal(t, []string{"shared_buffers=1GB", "max_wal_size=8192MB"}, settings(options{}))
	require.Equal(t, []string{"shared_buffers=5GB", "max_wal_size=17166MB"}, settings(options{rows: 100_000_000, months: 1}))
	require.Equal(t, "shared_buffers=2GB", settings(options{rows: 100_000_000, months: 1, buffers: "2GB"})[0])
}

func TestMessagesAreWhatIsSaid(t *testing.T) {
	t.Parallel()
	set, err := rules.New(nil, true)
	require.NoError(t, err)
	keyer := rules.NewKeyer(set)
	all := traffic.Flows()
	require.Len(t, all, scopes)
	taken := map[int32]bool{}
	for _, f := range all {
		require.False(t, taken[f.Partition], "scopes share partition %d", f.Partition)
		taken[f.Partition] = true
	}
	const messages = 3 * traffic.ResendAfter
	first := map[ledger.Key]int64{}
	again := int64(0)
	for n := range int64(messages) {
		index, _ := traffic.Placed(n)
		value := traffic.Value(&all[index], n)
		require.Len(t, value, valueSize, "message %d", n)
		scope, err := topics.ParseScope(all[index].Scope)
		require.NoError(t, err)
		keyed := keyer.Key(scope, value, func(string, int) ([]byte, bool) { return nil, false })
		require.Empty(t, keyed.Code, "message %d", n)
		require.Equal(t, all[index].Scope, keyed.Key.Scope)
		if at, known := first[keyed.Key]; known {
			again++
			require.Equal(t, traffic.Original(n), at, "message %d is a resend of another", n)
			continue
		}
		require.Equal(t, n, traffic.Original(n), "message %d is a resend of what was not sent", n)
		first[keyed.Key] = n
		if n == traffic.ResendAfter+traffic.ResendEvery {
			require.Equal(t, again, traffic.Resends(n+1))
		}
	}
	require.Equal(t, again, traffic.Resends(messages))
	require.Zero(t, traffic.Resends(traffic.ResendAfter))
}

func TestFigures(t *testing.T) {
	t.Parallel()
	start := time.Unix(0, 0)
	at := func(seconds int, done int64, cpu time.Duration, rss int64) rig.Sample {
		return rig.Sample{At: start.Add(time.Duration(seconds) * time.Second), Done: done, CPU: cpu, RSS: rss * mb, Peak: 180 * mb}
	}
	f := figuresOf([]rig.Sample{
		at(10, 1000, time.Second, 90), at(11, 10_000, 2*time.Second, 100),
		at(12, 25_000, 3*time.Second, 110), at(14, 41_000, 3800*time.Millisecond, 120),
	})
	require.Equal(t, int64(40_000), f.Messages)
	require.InDelta(t, 10_000, f.PerSecond, 0.01)
	require.InDelta(t, 70, f.CPU, 0.01)
	require.InDelta(t, 180, f.Peak, 0.01)
	require.InDeltaSlice(t, []float64{110, 110, 120, 120}, f.Resident, 0.01)
	require.Zero(t, figuresOf([]rig.Sample{at(1, 5, 0, 1)}).PerSecond, "one sample is no speed")
}

func measured() *report {
	o := &options{messages: 100_000, sessions: 4, only: []string{"outage"}, rate: 500, away: time.Minute}
	r := newReport(o, surroundings{Services: "services: kafka", Postgres: "port 1", Machine: "2 cores"})
	for _, x := range []float64{1, 3, 2} {
		r.Runs = append(r.Runs, run{
			titleFilter: {PerSecond: 10_000 * x, CPU: 30, Peak: 150, Resident: []float64{100, 110, 120, 125}},
			titleOutage: {Peak: 100 * x, Outage: &outageFigures{
				Normal: stretchFigures{PerSecond: 9_000 * x}, Killed: stretchFigures{Ratio: 0.5 * x, Pause: x},
				First: 2 * x, CaughtUp: stretchFigures{Ratio: 0.3 * x},
			}},
		})
	}
	return r
}

func TestReport(t *testing.T) {
	t.Parallel()
	var text bytes.Buffer
	require.NoError(t, measured().print(&text, "text"))
	for _, want := range []string{
		`filter, msg/s +10000 +30000 +20000 +median +20000 +≥ 20000 met`,
		`filter, µs CPU/msg .*median +30.0 +≤ 20 MISSED`,
		`filter, RSS at 100 % / at 25 % .*median +1.25`,
		`run 3: MB RSS at 25/50/75/100 %: 100/110/120/125`,
		`normal, msg/s +9000 +27000 +18000 +median +18000`,
		`Redis killed / normal +0.50 +1.50 +1.00 +median +1.00 +≥ 0.8 met`,
		`catching up / normal +0.30 +0.90 +0.60 +median +0.60 +≥ 0.8 MISSED`,
		`longest pause, Redis killed, s +1.00 +3.00 +2.00 +median +2.00 +≤ 1 MISSED`,
		`PostgreSQL back, first commit, s .*median +4.00 +≤ 5 met`,
		`outage, MB RSS at most .*median +200 +≤ 300 met`,
		`outage: 8 partitions with a backlog, 500 messages a second more all along; stretches of 8333 messages; PostgreSQL away for 1m0s`,
		`9.5 % resends, 12 partitions, 8 scopes; 4 sessions`,
		disturbed,
	} {
		require.Regexp(t, want, text.String())
	}
	require.NotContains(t, text.String(), "copy", "what was not measured is not shown")

	text.Reset()
	require.NoError(t, measured().print(&text, "json"))
	var back report
	require.NoError(t, json.Unmarshal(text.Bytes(), &back))
	require.Len(t, back.Runs, 3)
	require.Equal(t, "filter, msg/s", back.Rows[0].Name)
	require.True(t, *back.Rows[0].Met)
}

func TestMedian(t *testing.T) {
	t.Parallel()
	require.InDelta(t, 2, median([]float64{3, 1, 2}), 0)
	require.InDelta(t, 2.5, median([]float64{4, 1, 2, 3}), 0)
}

func TestOptions(t *testing.T) {
	t.Parallel()
	o, err := parse([]string{"-messages", "50000", "-repeat", "1", "-phases", "filter,copy"}, io.Discard)
	require.NoError(t, err)
	require.Equal(t, &options{messages: 50_000, repeat: 1, sessions: 2, filters: 3, months: 1, rate: 2000, away: time.Minute, only: []string{"filter", "copy"}, output: "text"}, o)
	for _, args := range [][]string{
		{"-messages", "10"},
		{"-repeat", "0"},
		{"-sessions", "9"},
		{"-o", "xml"},
		{"-phases", "other"},
		{"more"},
		{"-unknown"},
		{"-rate", "0"},
		{"-away", "0"},
		{"-away", "2h"},
	} {
		t.Run(fmt.Sprint(args), func(t *testing.T) {
			t.Parallel()
			_, err := parse(args, io.Discard)
			require.Error(t, err)
		})
	}
}
