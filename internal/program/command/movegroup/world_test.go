package movegroup

import (
	"encoding/json"
	"fmt"
	"maps"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"go.uber.org/goleak"

	"dedupledger/internal/core/kafkarange"
	"dedupledger/internal/core/state"
	"dedupledger/internal/dev/testtopic"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	rawA, rawB, clean = "raw.a", "raw.b", "clean"
	group             = "billing"
)

// world is a cluster on which the test plays the producers, the filter and the group.
type world struct {
	*testing.T
	brokers  kgo.Opt
	router   *topics.Router
	client   *kgo.Client
	txn      *kgo.Client
	adm      *kadm.Client
	fetched  atomic.Int64
	progress func(string, ...any)
}

func (w *world) OnFetchRecordBuffered(*kgo.Record) { w.fetched.Add(1) }

func newWorld(t *testing.T, counts map[string]int32) *world {
	t.Helper()
	t.Parallel()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	w := &world{T: t, brokers: kgo.SeedBrokers(cluster.ListenAddrs()...), progress: t.Logf}
	w.router, err = topics.New(topics.Names{Raw: `^raw\.(.+)$`, Clean: clean, Duplicates: "duplicates", DeadLetter: "dead-letter", Operator: "operator"})
	require.NoError(t, err)
	w.client, w.txn = w.connect(), w.connect(kgo.TransactionalID("filter"))
	w.adm = kadm.NewClient(w.client)
	all := map[string]int32{"duplicates": 2, "dead-letter": 1, "operator": 1}
	maps.Copy(all, counts)
	for topic, n := range all {
		_, err := testtopic.Create(t.Context(), w.adm, n, 1, nil, topic)
		require.NoError(t, err)
	}
	return w
}

func (w *world) connect(more ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(more, w.brokers, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0),
		kgo.ProducerBatchMaxBytes(64<<10), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.MetadataMinAge(10*time.Millisecond))...)
	require.NoError(w, err)
	w.Cleanup(client.Close)
	return client
}

func (w *world) layout() *topics.Layout {
	l, err := topics.FetchLayout(w.Context(), w.adm, rawA, rawB, clean, "duplicates", "dead-letter")
	require.NoError(w, err)
	return l
}

// send produces n raw records with different keys.
func (w *world) send(topic string, partition int32, n int) (records []*kgo.Record) {
	for i := range n {
		records = append(records, &kgo.Record{Topic: topic, Partition: partition, Key: fmt.Append(nil, i), Value: []byte("v")})
	}
	require.NoError(w, w.client.ProduceSync(w.Context(), records...).FirstErr())
	return records
}

// outputsOf builds the outputs of records of one partition. Every third one is a duplicate.
func (w *world) outputsOf(raw []*kgo.Record) (outs []*kgo.Record) {
	l := w.layout()
	route, err := w.router.Route(raw[0].Topic)
	require.NoError(w, err)
	build, err := topics.NewBuilder(route, l, l.Name)
	require.NoError(w, err)
	id, _ := l.ID(raw[0].Topic)
	for _, rec := range raw {
		d := topics.Decision{
			Origin: ledger.Origin{Ingress: ledger.IngressKafka, Topic: id, Partition: rec.Partition, Offset: rec.Offset},
			Scope:  "a:b", Key: "k:1", Verdict: ledger.New, Entry: ledger.Entry{FirstSeenAt: time.Unix(1, 0), ExpiresAt: time.Unix(2, 0)},
		}
		if isDuplicate(rec.Offset) {
			d.Verdict = ledger.Seen
		}
		outs = append(outs, build.Output(rec, &d))
	}
	return outs
}

func isDuplicate(offset int64) bool { return offset%3 == 0 }

func (w *world) write(end kgo.TransactionEndTry, records ...*kgo.Record) {
	require.NoError(w, w.txn.BeginTransaction())
	require.NoError(w, w.txn.ProduceSync(w.Context(), records...).FirstErr())
	require.NoError(w, w.txn.EndTransaction(w.Context(), end))
}

// filter commits the outputs of records of one partition, and the filter's offset.
func (w *world) filter(raw []*kgo.Record) {
	w.write(kgo.TryCommit, w.outputsOf(raw)...)
	last := raw[len(raw)-1]
	id, _ := w.layout().ID(last.Topic)
	w.commit("filter", last.Topic, last.Partition, last.Offset+1, topics.Marker{Topic: id, Offset: last.Offset + 1}.String())
}

// release sends a duplicate to clean, with its receipt.
func (w *world) release(raw *kgo.Record) {
	out := topics.Released(w.outputsOf([]*kgo.Record{raw})[0], raw.Value, uuid.New())
	out.Topic, out.Partition = clean, raw.Partition
	w.write(kgo.TryCommit, out)
	id, _ := w.layout().ID(clean)
	w.receipt("resend", state.Resend{
		Raw: state.Address{Topic: raw.Topic, Partition: raw.Partition, Offset: raw.Offset},
		To:  state.Address{Topic: clean, Partition: out.Partition, Offset: out.Offset}, ToTopicID: uuid.UUID(id),
	})
}

func (w *world) replay(raw *kgo.Record) {
	out := w.outputsOf([]*kgo.Record{raw})[0]
	out.Headers = append(out.Headers, kgo.RecordHeader{Key: topics.HeaderReplayID, Value: []byte("r")})
	w.write(kgo.TryCommit, out)
	w.receipt("replay", state.Replay{Ranges: []state.Range{{Topic: raw.Topic, Partition: raw.Partition, From: raw.Offset, To: raw.Offset + 1}}})
}

func (w *world) receipt(kind string, of any) {
	value, err := json.Marshal(map[string]any{kind: of})
	require.NoError(w, err)
	w.write(kgo.TryCommit, &kgo.Record{Topic: "operator", Value: value})
}

func (w *world) commit(group, topic string, partition int32, at int64, metadata string) {
	var o kadm.Offsets
	o.Add(kadm.Offset{Topic: topic, Partition: partition, At: at, LeaderEpoch: -1, Metadata: metadata})
	require.NoError(w, w.adm.CommitAllOffsets(w.Context(), group, o))
}

// hasRead commits the group's offsets in the partitions of a topic, as a consumer does.
func (w *world) hasRead(topic string, at ...int64) {
	for n, offset := range at {
		w.commit(group, topic, int32(n), offset, "")
	}
}

func (w *world) deleteBefore(topic string, at int64) {
	var o kadm.Offsets
	o.AddOffset(topic, 0, at, -1)
	deleted, err := w.adm.DeleteRecords(w.Context(), o)
	require.NoError(w, err)
	require.NoError(w, deleted.Error())
}

func (w *world) committed() kadm.Offsets {
	all, _ := w.adm.FetchOffsets(w.Context(), group) // an unknown group has none
	return all.Offsets()
}

func (w *world) move(o Options) (*Report, error) {
	o.Client, o.Router, o.FilterGroup, o.Progress = []kgo.Opt{w.brokers, kgo.WithHooks(w)}, w.router, "filter", w.progress
	if o.Group == "" {
		o.Group = group
	}
	if o.Topic == "" {
		o.Topic = rawA
	}
	return Move(w.Context(), o)
}

// moves returns the new offsets, which are committed unless it is a dry run.
func (w *world) moves(o Options) (at []int64) {
	w.Helper()
	was := w.committed()
	r, err := w.move(o)
	require.NoError(w, err)
	now := w.committed()
	for _, to := range r.Offsets {
		at = append(at, to.Offset)
		require.True(w, o.DryRun || now[to.Topic][to.Partition].At == to.Offset)
	}
	if o.DryRun {
		require.Equal(w, was, now)
	}
	return at
}

func (w *world) refuses(o Options, why string) {
	w.Helper()
	was := w.committed()
	_, err := w.move(o)
	require.ErrorAs(w, err, new(*RefusedError))
	require.ErrorContains(w, err, why)
	require.Equal(w, was, w.committed())
}

// rest returns the origins of what a consumer gets from the given offsets of clean.
func (w *world) rest(at []int64) (origins []string) {
	ends, err := w.adm.ListEndOffsets(w.Context(), clean)
	require.NoError(w, err)
	var ranges []kafkarange.Range
	for n, from := range at {
		ranges = append(ranges, partition{clean, int32(n)}.span(from, ends[clean][int32(n)].Offset))
	}
	o := kafkarange.Options{Client: []kgo.Opt{w.brokers, kgo.FetchIsolationLevel(kgo.ReadCommitted())}}
	require.NoError(w, kafkarange.Each(w.Context(), ranges, o, func(rec *kgo.Record) error {
		origin, _ := topics.Last(rec.Headers, topics.HeaderOrigin)
		origins = append(origins, string(origin))
		return nil
	}))
	return origins
}

// accepted returns the addresses of the records that are not duplicates.
func accepted(raw ...[]*kgo.Record) (origins []string) {
	for _, records := range raw {
		for _, rec := range records {
			if !isDuplicate(rec.Offset) {
				origins = append(origins, fmt.Sprintf("%s/%d/%d", rec.Topic, rec.Partition, rec.Offset))
			}
		}
	}
	return origins
}
