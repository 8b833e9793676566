package records_test

import (
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
)

func TestKeepBatchesFetchesABatchOnce(t *testing.T) {
	t.Parallel()
	b := setup(t)
	producer := b.client(t, kgo.ManualFlushing())
	for partition := range int32(2) {
		for i := range 100 {
			producer.Produce(t.Context(), &kgo.Record{Topic: "duplicates", Partition: partition, Value: fmt.Append(nil, partition, i)}, nil)
		}
	}
	require.NoError(t, producer.Flush(t.Context()))
	var fetches atomic.Int64
	b.fake.ControlKey(kmsg.Fetch.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		fetches.Add(1)
		return nil, nil, false
	})

	ctx := records.KeepBatches(t.Context())
	for n := range 400 { // each record twice
		p := place("duplicates", int64(n/2%100))
		p.Partition = int32(n % 2)
		rec, err := b.reader.Read(ctx, p)
		require.NoError(t, err)
		require.Equal(t, fmt.Sprint(p.Partition, p.Offset), string(rec.Value))
		require.NotZero(t, rec.TopicID)
		clear(rec.Value) // the caller owns its copy
	}
	require.EqualValues(t, 2, fetches.Load())

	_, err := b.reader.Read(ctx, place("duplicates", 100))
	require.ErrorAs(t, err, new(*records.AbsentError))
}

func TestNeighbouringOutputsAreFoundWithOneFetch(t *testing.T) {
	t.Parallel()
	b := searchSetup(t)
	var arrivals []records.Arrival
	for i := range int64(20) {
		a := arrival(i, ledger.New)
		a.OwnOutput = true
		arrivals = append(arrivals, a)
		b.produce(t, kgo.NoCompression(), output("clean.a", &a, "equal"))
	}
	var fetches atomic.Int64
	b.fake.ControlKey(kmsg.Fetch.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		fetches.Add(1)
		return nil, nil, false
	})

	searching, reading := records.KeepBatches(t.Context()), records.KeepBatches(t.Context())
	for i, a := range arrivals {
		at, err := b.find(searching, "equal", a)
		require.NoError(t, err)
		require.Equal(t, fmt.Sprint("clean.a/0/", i), at)

		_, err = b.reader.Read(reading, place("clean.a", int64(i)))
		require.NoError(t, err)
	}
	require.EqualValues(t, 2, fetches.Load(), "one for each operation")
}
