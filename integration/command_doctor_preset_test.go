package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/integration/invariants"
)

//suite:full
func TestDoctorFindsTheRowsOfDocumentsWithAnIssuer(t *testing.T) {
	t.Parallel()
	b, env := newBundle(t, setup{Partitions: 2}), []string{"DEDUP_PRESET=hub"}
	b.start(t, 0, env...)
	send := func(scope string, partition int32) string {
		m := invariants.Order(scope, "1", 5)
		m.Partition, m.Headers = partition, []kgo.RecordHeader{{Key: "dedup-key", Value: []byte("upload")}}
		b.produce(t, m)
		b.awaitDrained(t)
		return b.try(t, env, "doctor", "--deep").stdout
	}
	require.Regexp(t, `ok +deep`, send("acme:as2", 0))
	require.Regexp(t, `ok +order`, send("acme:sftp", 1), "another channel has its own partition")
	require.Contains(t, send("acme:as2", 1), "different partition")
}
