package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const closedPort = "127.0.0.1:1"

func unreachableServices() []string {
	return []string{"DEDUP_REDIS_ADDRS=" + closedPort, "DEDUP_KAFKA_BROKERS=" + closedPort, "DEDUP_POSTGRES_URL=postgres://u@" + closedPort + "/d"}
}

func TestDoctorNamesUnreachableServices(t *testing.T) {
	t.Parallel()
	r := call{environ: unreachableServices()}.run(t, "doctor")
	require.Equal(t, 1, r.code, r.stderr)
	said := strings.Join(strings.Fields(r.stdout), " ")
	for service, setting := range map[string]string{"Redis": "redis.addrs", "Kafka": "kafka.brokers", "PostgreSQL": "postgres.url"} {
		section, _, _ := strings.Cut(setting, ".")
		require.Contains(t, said, "FAIL "+section+" "+service+" at "+closedPort+" is unreachable. Start it or check "+setting+".")
	}
}
