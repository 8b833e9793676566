//go:build long

package integration

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/keys/rules"
)

// loggedFailure matches a line of the log by its level, whatever its words.
var loggedFailure = regexp.MustCompile(`.* level=(ERROR|WARN) .*`)

// TestConnectionsAge: connections to Kafka and PostgreSQL give way to new ones
// all the time, and nobody notices: no session is built anew, and nothing is
// logged as a warning or an error.
func TestConnectionsAge(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	b := newBundle(t, setup{})
	f := b.start(t, 0, "DEDUP_KAFKA_CONNECTION_LIFETIME=1s", "DEDUP_POSTGRES_POOL_LIFETIME=1s", "DEDUP_PROCESSOR_BATCH_RECORDS=100")
	failures := func() []string {
		log, err := os.ReadFile(f.log)
		require.NoError(t, err)
		require.Contains(t, string(log), " level=INFO ", "the log has another format")
		adviceOnTheLoad := func(line string) bool { return strings.Contains(line, rules.EnvelopeAlone) }
		return slices.DeleteFunc(loggedFailure.FindAllString(string(log), -1), adviceOnTheLoad)
	}
	atStart := failures()
	l := b.startLoad(t, rng, "a", 8)
	opened := func() float64 {
		n, err := f.metric(t.Context(), "kafka_connects_total")
		require.NoError(t, err)
		return n
	}
	const backends = `select pid from pg_stat_activity where datname = current_database() and usename = $1`
	pids := map[int]bool{}
	began := opened()
	for opened() < began+60 || len(pids) < 60 {
		require.NoError(t, b.query(t.Context(), backends, func(row pgx.Rows) error {
			var pid int
			err := row.Scan(&pid)
			pids[pid] = true
			return err
		}, devservices.RoleApp))
		l.passMore(t, 100)
	}
	l.end(t)
	b.check(t)
	rebuilt, err := f.metric(t.Context(), "dedup_session_rebuilds_total")
	require.NoError(t, err)
	require.Zero(t, rebuilt)
	require.ElementsMatch(t, atStart, failures())
	f.term(t)
	b.checkStopped(t)
}
