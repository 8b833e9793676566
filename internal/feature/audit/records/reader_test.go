package records_test

import (
	"bytes"
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/goleak"

	"dedupledger/internal/feature/audit/records"
	"dedupledger/topics"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

type bundle struct {
	reader *records.Reader
	opts   []kgo.Opt
	adm    *kadm.Client
	fake   *kfake.Cluster
}

func setup(t *testing.T, change ...func(*records.Config)) *bundle {
	t.Helper()
	fake, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(2, "raw-ingest.a", "duplicates", "secrets"))
	require.NoError(t, err)
	t.Cleanup(fake.Close)
	router, err := topics.New(topics.Names{Raw: `^raw-ingest\.(.+)$`, Operator: "dedup-operator", Clean: "clean.$1", Duplicates: "duplicates", DeadLetter: "dead-letter"})
	require.NoError(t, err)
	b := &bundle{fake: fake, opts: []kgo.Opt{kgo.SeedBrokers(fake.ListenAddrs()...)}}
	cfg := records.Config{Client: b.opts, Router: router}
	for _, c := range change {
		c(&cfg)
	}
	b.reader = records.New(cfg)
	t.Cleanup(b.reader.Close)
	client := b.client(t)
	b.adm = kadm.NewClient(client)
	return b
}

func (b *bundle) client(t *testing.T, more ...kgo.Opt) *kgo.Client {
	t.Helper()
	client, err := kgo.NewClient(append(append(b.opts, kgo.RecordPartitioner(kgo.ManualPartitioner())), more...)...)
	require.NoError(t, err)
	t.Cleanup(client.Close)
	return client
}

// in produces a batch of each value alone, in a transaction of its own.
func in(t *testing.T, tx *kgo.Client, end kgo.TransactionEndTry, values ...string) {
	t.Helper()
	require.NoError(t, tx.BeginTransaction())
	for _, v := range values {
		require.NoError(t, tx.ProduceSync(t.Context(), &kgo.Record{Topic: "duplicates", Value: []byte(v)}).FirstErr())
	}
	require.NoError(t, tx.EndTransaction(t.Context(), end))
}

func place(topic string, offset int64) topics.RecordAddress {
	return topics.RecordAddress{Topic: topic, Offset: offset}
}

// TestRead covers every reason that an address can have no record.
func TestRead(t *testing.T) {
	t.Parallel()
	b := setup(t)
	tx := b.client(t, kgo.TransactionalID("x"))
	in(t, tx, kgo.TryCommit, "zero", "one") // and a marker: 0 1 2
	in(t, tx, kgo.TryAbort, "three")        // 3 4
	in(t, tx, kgo.TryCommit, "five")        // 5 6
	require.NoError(t, tx.BeginTransaction())
	require.NoError(t, tx.ProduceSync(t.Context(), &kgo.Record{Topic: "duplicates", Value: []byte("seven")}).FirstErr())

	read := func(p topics.RecordAddress) (string, records.Why) {
		rec, err := b.reader.Read(t.Context(), p)
		var absent *records.AbsentError
		if err != nil {
			require.ErrorAs(t, err, &absent)
			require.NotEmpty(t, absent.Words())
			return absent.Words(), absent.Why
		}
		require.Equal(t, topics.KindDuplicates, rec.Kind)
		require.Equal(t, p.Offset, rec.Origin().Offset)
		require.NotZero(t, rec.TopicID)
		return string(rec.Value), 0
	}
	for offset, want := range []struct {
		value string
		why   records.Why
	}{
		{"zero", 0}, {"one", 0}, {"", records.Marker}, {"", records.Aborted}, {"", records.Marker}, {"five", 0}, {"", records.Marker}, {"", records.Open}, {"", records.NotYet}, {"", records.NotYet},
	} {
		value, why := read(place("duplicates", int64(offset)))
		require.Equal(t, want.why, why, "offset %d: %s", offset, value)
		if why == 0 {
			require.Equal(t, want.value, value)
		}
	}
	for p, want := range map[topics.RecordAddress]records.Why{
		place("secrets", 0): records.NotOurs, place("clean.none", 0): records.NoTopic, {Topic: "duplicates", Partition: 2}: records.NoPartition,
		place("00000000-0000-0000-0000-00000000000a", 0): records.NoTopic,
	} {
		_, why := read(p)
		require.Equal(t, want, why, p)
	}

	// By the topic's id; and another topic has none that helps.
	all, err := b.adm.ListTopics(t.Context(), "duplicates", "secrets")
	require.NoError(t, err)
	of := func(topic string) string {
		rec := records.Record{TopicID: [16]byte(all[topic].ID)}
		return rec.TopicID.String()
	}
	value, _ := read(place(of("duplicates"), 5))
	require.Equal(t, "five", value)
	_, why := read(place(of("secrets"), 0))
	require.Equal(t, records.NotOurs, why)

	require.NoError(t, tx.EndTransaction(t.Context(), kgo.TryCommit))
	value, _ = read(place("duplicates", 7))
	require.Equal(t, "seven", value)

	_, err = b.adm.DeleteRecords(t.Context(), kadm.Offsets{"duplicates": {0: {Topic: "duplicates", Partition: 0, At: 5}}})
	require.NoError(t, err)
	words, why := read(place("duplicates", 1))
	require.Equal(t, records.Gone, why)
	require.Equal(t, "the record has expired: the partition begins at offset 5", words)
}

// TestReadIsBounded: of a large log one batch is read, it is let go, and null stays
// apart from empty.
func TestReadIsBounded(t *testing.T) {
	t.Parallel()
	b := setup(t)
	client := b.client(t)
	for i := range 20 {
		value := bytes.Repeat([]byte{byte(i)}, 100<<10)
		if i == 7 {
			value = nil
		}
		require.NoError(t, client.ProduceSync(t.Context(), &kgo.Record{Topic: "raw-ingest.a", Partition: 1, Key: []byte{}, Value: value}).FirstErr())
	}
	for _, offset := range []int64{0, 7, 19} {
		rec, err := b.reader.Read(t.Context(), topics.RecordAddress{Topic: "raw-ingest.a", Partition: 1, Offset: offset})
		require.NoError(t, err)
		require.NotNil(t, rec.Key)
		require.Equal(t, offset == 7, rec.Value == nil)
		if offset != 7 {
			require.Equal(t, bytes.Repeat([]byte{byte(offset)}, 100<<10), rec.Value)
		}
	}
	small := setup(t, func(c *records.Config) { c.MaxBatchBytes = 16 << 10 })
	require.NoError(t, small.client(t).ProduceSync(t.Context(), &kgo.Record{Topic: "raw-ingest.a", Value: make([]byte, 100<<10)}).FirstErr()) // packs well
	_, err := small.reader.Read(t.Context(), place("raw-ingest.a", 0))
	require.ErrorIs(t, err, records.ErrUnavailable)
	require.ErrorIs(t, err, kgo.ErrMaxDecompress)
}

func TestReadTimesOut(t *testing.T) {
	t.Parallel()
	b := setup(t, func(c *records.Config) { c.Timeout = 300 * time.Millisecond })
	b.fake.Control(func(kmsg.Request) (kmsg.Response, error, bool) {
		b.fake.KeepControl()
		return nil, nil, true // never answers
	})
	_, err := b.reader.Read(t.Context(), place("duplicates", 0))
	require.ErrorIs(t, err, records.ErrUnavailable)
	require.ErrorContains(t, err, "after 300ms")
}

// TestKafkaUnreachable checks that reads fail without a broker.
func TestKafkaUnreachable(t *testing.T) {
	t.Parallel()
	b := setup(t, func(c *records.Config) { c.Timeout = 300 * time.Millisecond })
	b.fake.Close()
	_, err := b.reader.Read(t.Context(), place("duplicates", 0))
	require.ErrorIs(t, err, records.ErrUnavailable)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = b.reader.Read(ctx, place("duplicates", 0))
	require.ErrorIs(t, err, records.ErrUnavailable)
	b.reader.Close()
	_, err = b.reader.Read(t.Context(), place("duplicates", 0))
	require.ErrorIs(t, err, records.ErrUnavailable)
}
