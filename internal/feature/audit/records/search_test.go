package records_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/dev/testtopic"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// arrival is decided n seconds after the first.
func arrival(n int64, v ledger.Verdict) records.Arrival {
	at := time.Date(2026, 11, 1, 0, 0, int(n), 0, time.UTC)
	return records.Arrival{
		Scope: topics.Scope{Tenant: "acme", Flow: "as2"}, Topic: "raw-ingest.a", Verdict: v, DecidedAt: at, RecordTime: at,
		Origin: ledger.Origin{Ingress: ledger.IngressKafka, Topic: ledger.TopicID{1}, Offset: n},
	}
}

func output(topic string, a *records.Arrival, value string) *kgo.Record {
	r := &kgo.Record{Topic: topic, Value: []byte(value), Timestamp: a.RecordTime}
	for name, text := range map[string]string{
		topics.HeaderStatus: a.Verdict.String(), topics.HeaderScope: a.Scope.String(), topics.HeaderKey: "hdr:1", topics.HeaderID: a.Origin.ID().String(),
		topics.HeaderOrigin: fmt.Sprintf("%s/%d/%d", a.Topic, a.Origin.Partition, a.Origin.Offset), topics.HeaderSHA256: fmt.Sprintf("%x", sha256.Sum256(r.Value)),
		topics.HeaderFirstSeenAt: a.DecidedAt.Format(time.RFC3339), topics.HeaderExpiresAt: "2030-01-01T00:00:00Z",
	} {
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: name, Value: []byte(text)})
	}
	return r
}

func (b *bundle) produce(t *testing.T, codec kgo.CompressionCodec, all ...*kgo.Record) {
	t.Helper()
	require.NoError(t, b.client(t, kgo.ProducerBatchCompression(codec), kgo.ProducerBatchMaxBytes(100<<10)).ProduceSync(t.Context(), all...).FirstErr())
}

func (b *bundle) find(ctx context.Context, value string, arrivals ...records.Arrival) (string, error) {
	rec, err := b.reader.FindPayload(ctx, sha256.Sum256([]byte(value)), arrivals)
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("%s/%d/%d", rec.Topic, rec.Partition, rec.Offset), nil
}

func searchSetup(t *testing.T) *bundle {
	t.Helper()
	b := setup(t, func(c *records.Config) { c.Timeout = time.Minute })
	_, err := testtopic.Create(t.Context(), b.adm, 5, 1, nil, "clean.a")
	require.NoError(t, err)
	return b
}

func TestFindPayloadInALongLog(t *testing.T) {
	t.Parallel()
	b := searchSetup(t)
	const n = 2000 // 40 fetches
	value := func(i int64) string { return fmt.Sprint(i, strings.Repeat(" ", 5000)) }
	var arrivals []records.Arrival
	var outputs []*kgo.Record
	for i := range int64(n) {
		a := arrival(i, ledger.New)
		if i >= n/2 { // the raw topic was recreated
			a.Origin.Topic, a.Origin.Offset = ledger.TopicID{2}, i-n/2
		}
		if i == 20 { // a sender's clock is wrong
			a.RecordTime = a.RecordTime.Add(24 * time.Hour)
		}
		arrivals, outputs = append(arrivals, a), append(outputs, output("clean.a", &a, value(i)))
	}
	b.produce(t, kgo.NoCompression(), outputs...)
	var before kadm.Offsets
	before.AddOffset("clean.a", 0, 10, -1)
	_, err := b.adm.DeleteRecords(t.Context(), before)
	require.NoError(t, err)
	var fetches atomic.Int64
	b.fake.ControlKey(int16(kmsg.Fetch), func(kmsg.Request) (kmsg.Response, error, bool) {
		fetches.Add(1)
		return nil, nil, false
	})
	for _, i := range []int64{10, 20, 700, n/2 - 1, n / 2, 1700, n - 1} {
		for _, stamp := range []time.Time{arrivals[i].RecordTime, {}} {
			a := arrivals[i]
			a.RecordTime = stamp
			fetches.Store(0)
			at, err := b.find(t.Context(), value(i), a)
			require.NoError(t, err, i)
			require.Equal(t, fmt.Sprint("clean.a/0/", i), at)
			require.LessOrEqual(t, fetches.Load(), int64(14), i)
		}
	}
	fetches.Store(0)
	_, err = b.find(t.Context(), value(9), arrivals[9])
	require.ErrorIs(t, err, records.ErrNotKept)
	require.LessOrEqual(t, fetches.Load(), int64(2))
}

func TestFindPayloadVerifiesTenantAndHash(t *testing.T) {
	t.Parallel()
	b := searchSetup(t)
	first, theirs, omitted, kept := arrival(1, ledger.New), arrival(2, ledger.New), arrival(3, ledger.Seen), arrival(4, ledger.Seen)
	theirs.Scope.Tenant = "beta"
	altered, reference := output("clean.a", &first, "invoice"), output("duplicates", &omitted, "invoice")
	altered.Value = []byte("other")
	reference.Value, reference.Headers = nil, append(reference.Headers, kgo.RecordHeader{Key: topics.HeaderPayload, Value: []byte(topics.PayloadOmitted)})
	b.produce(t, kgo.NoCompression(), altered, output("clean.a", &theirs, "invoice"), reference, &kgo.Record{Topic: "clean.a", Value: []byte("invoice")})
	aborting := b.client(t, kgo.TransactionalID("x"))
	require.NoError(t, aborting.BeginTransaction())
	require.NoError(t, aborting.ProduceSync(t.Context(), output("duplicates", &kept, "invoice")).FirstErr())
	require.NoError(t, aborting.EndTransaction(t.Context(), kgo.TryAbort))
	_, err := b.find(t.Context(), "invoice", first, omitted, kept)
	require.ErrorIs(t, err, records.ErrNotKept)

	// Observe mode, and a record key that is not the scope.
	for n := range int32(5) {
		kept.Origin.Offset = int64(10 + n)
		value := fmt.Sprint("observed ", n)
		moved := output("clean.a", &kept, value)
		moved.Partition = n
		b.produce(t, kgo.NoCompression(), moved)
		at, err := b.find(t.Context(), value, kept)
		require.NoError(t, err, n)
		require.Contains(t, at, fmt.Sprint("clean.a/", n))
	}
}

func TestFindPayloadIsBounded(t *testing.T) {
	t.Parallel()
	b := searchSetup(t)
	other := arrival(1, ledger.Seen)
	other.Topic = "raw-ingest.b"
	large := output("duplicates", &other, strings.Repeat("a", 90<<10))
	var all []*kgo.Record
	for range 100 {
		all = append(all, new(*large))
	}
	b.produce(t, kgo.Lz4Compression(), all...)
	_, err := b.find(t.Context(), "absent", slices.Repeat([]records.Arrival{arrival(1, ledger.Seen)}, 100)...)
	require.ErrorIs(t, err, records.ErrSearchLimit)
}
