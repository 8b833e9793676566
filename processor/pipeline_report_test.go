package processor

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/topics"
)

// TestTraces: a record's traceparent is in its output as it came, whatever it says;
// at debug the log tells of a well-formed one with place and verdict, at info none.
func TestTraces(t *testing.T) {
	t.Parallel()
	const trace = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
	for _, level := range []slog.Level{slog.LevelDebug, slog.LevelInfo} {
		t.Run(level.String(), func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			var log bytes.Buffer
			stop := b.start(func(c *Config) {
				c.Log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: level}))
			})
			for _, value := range []string{trace, trace, "no trace\nat all"} {
				require.NoError(t, b.cl.ProduceSync(t.Context(), &kgo.Record{
					Topic: rawTopic, Partition: 0, Key: []byte("acme:as2"), Value: []byte("x"),
					Headers: []kgo.RecordHeader{{Key: topics.HeaderKey, Value: []byte("k")}, {Key: "traceparent", Value: []byte(value)}},
				}).FirstErr())
			}
			var passed []string
			for _, r := range b.records(3) {
				value, _ := topics.Last(r.Headers, "traceparent")
				passed = append(passed, string(value))
			}
			require.ElementsMatch(t, []string{trace, trace, "no trace\nat all"}, passed)
			stop()
			want := 2
			if level != slog.LevelDebug {
				want = 0
			}
			require.Equal(t, want, strings.Count(log.String(), trace))
			require.NotContains(t, log.String(), "no trace")
			for _, status := range []string{"status=NEW", "status=SEEN"} {
				require.Equal(t, want/2, strings.Count(log.String(), status), status)
			}
		})
	}
}
