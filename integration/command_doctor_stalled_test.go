package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/hung"
)

//suite:full
func TestDoctorNamesAProducersOpenTransaction(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	producer, err := kgo.NewClient(kgo.SeedBrokers(b.brokers...), kgo.TransactionalID("sender-"+b.id), kgo.TransactionTimeout(hung.Limit))
	require.NoError(t, err)
	defer producer.Close()
	require.NoError(t, producer.BeginTransaction())
	require.NoError(t, producer.ProduceSync(t.Context(), &kgo.Record{Topic: b.raw[0], Value: []byte("x")}).FirstErr())

	said := b.try(t, nil, "doctor").stdout
	require.Regexp(t, b.raw[0]+"/0: .*open transaction", said)
	require.NotContains(t, said, b.raw[0]+": no lag")
	require.NoError(t, producer.EndTransaction(t.Context(), kgo.TryAbort))
}
