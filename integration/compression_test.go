package integration

import (
	"bytes"
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestGzipOutput(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	payload := bytes.Repeat([]byte("invoice "), 1000)
	b.produce(t, keyed("acme:as2", "1", payload))
	b.start(t, 0, "DEDUP_KAFKA_COMPRESSION=gzip")
	record := awaitCleanRecords(t, b, 1)[0]
	require.Equal(t, payload, record.Value)
	require.EqualValues(t, kgo.CodecGzip, record.Attrs.CompressionType())
}

// awaitCleanRecords waits for n committed records of the first clean topic.
func awaitCleanRecords(t *testing.T, b *bundle, n int) (records []*kgo.Record) {
	t.Helper()
	c, err := kgo.NewClient(kgo.SeedBrokers(b.brokers...), kgo.ConsumeTopics(b.clean[0]), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	require.NoError(t, err)
	defer c.Close()
	ctx, cancel := context.WithTimeout(t.Context(), commandWithin)
	defer cancel()
	for len(records) < n {
		fetches := c.PollFetches(ctx)
		require.NoError(t, fetches.Err())
		records = append(records, fetches.Records()...)
	}
	return records
}
