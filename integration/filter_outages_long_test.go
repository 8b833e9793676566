//go:build long

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
)

// An idle filter reports each outage in its log and /readyz, and then recovers.
func TestOutagesAreNamed(t *testing.T) {
	t.Parallel()
	k, err := shared.services.StartKafka(t.Context(), devservices.KafkaOptions{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, k.Close()) })
	pg := ownPostgres(t)
	b := newBundle(t, setup{Partitions: 1, Kafka: k.Addr(), Postgres: pg})
	f := b.start(t, 0)
	_, body, err := f.get(t.Context(), "/readyz")
	require.NoError(t, err)
	require.Contains(t, body, `"kafka":"ok"`)

	require.NoError(t, pg.Stop(t.Context()))
	f.awaitLog(t, "is unreachable. No data is at risk within raw topic retention")
	_, body, err = f.get(t.Context(), "/readyz")
	require.NoError(t, err)
	require.NotContains(t, body, `"postgres":"ok"`)
	require.NoError(t, pg.Start(t.Context()))
	f.awaitLog(t, "PostgreSQL is reachable again")

	require.NoError(t, k.Stop(t.Context()))
	f.awaitLog(t, "Kafka at "+k.Addr()+" is unreachable. No data is at risk")
	_, body, err = f.get(t.Context(), "/readyz")
	require.NoError(t, err)
	require.Contains(t, body, `"kafka":"unreachable for`)
	require.NoError(t, k.Start(t.Context()))
	f.awaitLog(t, "Kafka is reachable again")
	f.awaitReady(t)
	f.term(t)
}
