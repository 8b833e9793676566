//go:build long

package integration

import (
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// logLevel matches the log's lines that have one of the levels.
func logLevel(levels string) *regexp.Regexp {
	return regexp.MustCompile(`.* level=(` + levels + `) .*`)
}

// TestConnectionsAge: connections to Kafka and PostgreSQL give way to new ones
// all the time, and nobody notices: no session is built anew, and nothing is
// logged as a warning or an error.
func TestConnectionsAge(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	b := newBundle(t, setup{})
	f := b.start(t, 0, "DEDUP_KAFKA_CONNECTION_LIFETIME=1s", "DEDUP_POSTGRES_POOL_LIFETIME=1s", "DEDUP_PROCESSOR_BATCH_RECORDS=100")
	warnings := func() []string {
		log, err := os.ReadFile(f.log)
		require.NoError(t, err)
		require.Regexp(t, logLevel("INFO"), string(log), "the log has another format")
		return logLevel("WARN|ERROR").FindAllString(string(log), -1)
	}
	atStart := warnings()
	l := b.startLoad(t, rng, "a", 8)
	opened := func() float64 {
		n, err := f.metric(t.Context(), "kafka_connects_total")
		require.NoError(t, err)
		return n
	}
	began := opened()
	for opened() < began+60 {
		l.passMore(t, 100)
	}
	l.end(t)
	b.check(t)
	rebuilt, err := f.metric(t.Context(), "dedup_session_rebuilds_total")
	require.NoError(t, err)
	require.Zero(t, rebuilt)
	require.Equal(t, atStart, warnings())
	f.term(t)
	b.checkStopped(t)
}
