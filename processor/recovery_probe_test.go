package processor

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/kafkarange"
)

func TestANewPartitionSearchesOnlyPartOfTheOutputs(t *testing.T) {
	t.Parallel()
	b := setup(t)
	write := func(topic string, partition int32, minute int64) {
		rec := &kgo.Record{Topic: topic, Partition: partition, Timestamp: time.Unix(60*minute, 0)}
		require.NoError(t, b.cl.ProduceSync(t.Context(), rec).FirstErr())
	}
	own := topicPartition{cleanTopic, 1}
	w := &recovery{
		cluster: &cluster{&env{kafka: &client{adm: b.adm}}},
		p:       part{topicPartition: topicPartition{rawTopic, 1}},
		clean:   cleanTopic, partitions: []topicPartition{own},
	}
	requireRanges := func(want ...kafkarange.Range) {
		t.Helper()
		ranges, err := w.rangesElsewhere(t.Context())
		require.NoError(t, err)
		require.Equal(t, want, ranges)
	}

	write(rawTopic, 1, 20)
	write(cleanTopic, 0, 10)
	write(cleanTopic, 1, 30)
	require.NoError(t, w.noteOutputEnds(t.Context()))
	requireRanges()

	write(cleanTopic, 0, 20)
	write(cleanTopic, 0, 15)
	require.NoError(t, w.noteOutputEnds(t.Context()))
	write(cleanTopic, 0, 30) // by another partition's session, meanwhile
	requireRanges(kafkarange.Range{Topic: cleanTopic, From: 1, To: 3})

	w.logStart = 1 // the deleted record may have had any timestamp
	requireRanges(kafkarange.Range{Topic: cleanTopic, From: 0, To: 3})
}
