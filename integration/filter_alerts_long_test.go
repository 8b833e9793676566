//go:build long

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
)

// The shipped rules are evaluated on the real /metrics of each outage.
func TestOutagesFireAlerts(t *testing.T) {
	t.Parallel()
	k, err := shared.services.StartKafka(t.Context(), devservices.KafkaOptions{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, k.Close()) })
	pg := ownPostgres(t)
	b := newBundle(t, setup{Partitions: 1, Kafka: k.Addr(), Postgres: pg})
	f := b.start(t, 0)
	f.awaitAlerts(t)

	require.NoError(t, k.Stop(t.Context()))
	f.awaitAlerts(t, "DedupKafkaUnreachable")
	require.Equal(t, "NEW", f.check(t, "", "acme:api", "k", shaOne).verdict())
	b.launch(t, 1).awaitAlerts(t, "DedupNotFiltering")

	require.NoError(t, pg.Stop(t.Context()))
	f.awaitAlerts(t, "DedupKafkaUnreachable", "DedupLedgerBlocked")
	b.launch(t, 2).awaitAlerts(t, "DedupNotFiltering")
}
