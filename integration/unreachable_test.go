package integration

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/devservices"
)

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
