package doctor

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/topics"
)

func TestJudgeDiffs(t *testing.T) {
	t.Parallel()
	router, err := topics.New(topics.Names{Raw: `^raw\.(.+)$`, Operator: "operator", Clean: "clean.$1", Duplicates: "duplicates", DeadLetter: "dead-letter"})
	require.NoError(t, err)
	const threeDays, week = "259200000", "604800000"
	judge := func(retentions map[string]string) Findings {
		r := &topics.Report{Settings: map[string]map[string]string{}}
		for topic, ms := range retentions {
			r.Settings[topic] = map[string]string{"retention.ms": ms}
		}
		ofHub := need{window: Window{Length: 30 * 24 * time.Hour, At: "dedup.yaml:9"}, documents: true}
		return judgeDiffs(func(string) need { return ofHub }, r, router, "kafka:9092")
	}
	short := judge(map[string]string{"raw.a": threeDays, "clean.a": "-1", "raw.b": threeDays, "clean.b": week, "duplicates": "-1"})[0]
	require.Contains(t, short.Text, "for 7d of the longest window, 30d")
	require.Equal(t, Warn, short.Level)
	require.Contains(t, short.Text, "4.3 times")
	require.Contains(t, short.Repair, "--entity-name clean.b --add-config retention.ms=2592000000")
	require.Contains(t, judge(map[string]string{"raw.a": "-1", "clean.a": week})[0].Text, "the whole")
	require.Empty(t, judge(map[string]string{"raw.a": week}))
}
