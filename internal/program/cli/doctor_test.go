package cli

import (
	"regexp"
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
	for service, setting := range map[string]string{"Redis": "redis.addrs", "Kafka": "kafka.brokers", "PostgreSQL": "postgres.url"} {
		require.Regexp(t, `FAIL .* `+service+` at `+regexp.QuoteMeta(closedPort)+` is unreachable.*`+regexp.QuoteMeta(setting), r.stdout)
	}
}
