package integration

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/devservices"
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

func TestDoctorNamesUnreachableServices(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	port, err := devservices.FreePort()
	require.NoError(t, err)
	addr := "127.0.0.1:" + strconv.Itoa(port)
	env := []string{"DEDUP_REDIS_ADDRS=" + addr, "DEDUP_KAFKA_BROKERS=" + addr, "DEDUP_POSTGRES_URL=postgres://u@" + addr + "/d"}
	r := b.try(t, env, "doctor")
	require.Equal(t, 1, r.code)
	for service, setting := range map[string]string{"Redis": "redis.addrs", "Kafka": "kafka.brokers", "PostgreSQL": "postgres.url"} {
		requireFindings(t, r.stdout, "FAIL "+strings.Split(setting, ".")[0]+" "+service+" at "+addr+" is unreachable. Start it or check "+setting+".")
	}
}
