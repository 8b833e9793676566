package processor

import (
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/core/fetchbudget"
	"dedupledger/ledger"
	"dedupledger/topics"
)

const overlapBatch = 10

func inSmallBatches(c *Config) { c.BatchRecords = overlapBatch }

// produceBacklog commits n records to partition 0, and returns their outputs. The second batch
// has a copy of a record of the first, and a transaction marker.
func (b *bundle) produceBacklog(n int) map[string]int {
	b.t.Helper()
	cl, err := kgo.NewClient(kgo.SeedBrokers(b.cluster.ListenAddrs()...), kgo.TransactionalID("gateway"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	require.NoError(b.t, err)
	defer cl.Close()
	want := map[string]int{}
	for _, end := range []int{15, n} {
		require.NoError(b.t, cl.BeginTransaction())
		for i := len(want); i < end; i++ {
			key, topic := strconv.Itoa(i), cleanTopic
			if i == 12 {
				key, topic = "3", "duplicates"
			}
			want[topic+" "+key] = 1
			cl.Produce(b.t.Context(), &kgo.Record{
				Topic: rawTopic, Key: []byte("acme:as2"), Value: []byte("x"), Headers: []kgo.RecordHeader{{Key: topics.HeaderKey, Value: []byte(key)}},
			}, nil)
		}
		require.NoError(b.t, cl.Flush(b.t.Context()))
		require.NoError(b.t, cl.EndTransaction(b.t.Context(), kgo.TryCommit))
	}
	return want
}

// holdCommit keeps the filter's nth offset commit waiting until the next batch reaches the
// ledger, which answers that once with next. The commit then fails with code, unless that is 0.
func (b *bundle) holdCommit(nth int64, code int16, next error) {
	arrived := make(chan struct{})
	var once sync.Once
	b.ledger.fail = func(c *ledger.Chunk) (err error) {
		if c.Registrations[0].Origin.Offset == nth*overlapBatch {
			once.Do(func() { close(arrived); err = next })
		}
		return err
	}
	var commits atomic.Int64
	b.cluster.ControlKey(kmsg.TxnOffsetCommit.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		if commits.Add(1) != nth {
			return nil, nil, false
		}
		b.cluster.SleepControl(func() {
			select {
			case <-arrived:
			case <-b.t.Context().Done():
			}
		})
		req := r.(*kmsg.TxnOffsetCommitRequest)
		resp := req.ResponseKind().(*kmsg.TxnOffsetCommitResponse)
		resp.Topics = []kmsg.TxnOffsetCommitResponseTopic{{
			Topic: rawTopic, TopicID: req.Topics[0].TopicID, Partitions: []kmsg.TxnOffsetCommitResponseTopicPartition{{ErrorCode: code}},
		}}
		return resp, nil, code != 0
	})
}

func TestNextBatchIsJudgedWhileOneCommits(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		nth  int64
		code int16
		next error
	}{
		"both succeed":                     {nth: 1},
		"the commit fails":                 {nth: 1, code: kerr.IllegalGeneration.Code},
		"the commit with the marker fails": {nth: 2, code: kerr.IllegalGeneration.Code},
		"the registration fails":           {nth: 1, next: ledger.ErrUnavailable},
		"both fail":                        {1, kerr.IllegalGeneration.Code, ledger.ErrUnavailable},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			want := b.produceBacklog(45)
			b.holdCommit(c.nth, c.code, c.next)
			stop := b.start(inSmallBatches)
			require.Equal(t, want, b.read(len(want)))
			stop()
			require.Equal(t, len(want)-1, b.ledger.count(ledger.New))
			require.Empty(t, b.ledger.gaps)
		})
	}
}

func TestAgeAndLagCoverAnUnregisteredBatch(t *testing.T) {
	t.Parallel()
	t.Run("the first", func(t *testing.T) { t.Parallel(); checkAgeAndLag(t, 0) })
	t.Run("behind a commit", func(t *testing.T) { t.Parallel(); checkAgeAndLag(t, overlapBatch) })
}

func checkAgeAndLag(t *testing.T, failFrom int64) {
	t.Helper()
	b := setup(t)
	b.produceBacklog(45)
	b.ledger.fail = func(c *ledger.Chunk) error {
		if c.Registrations[0].Origin.Offset >= failFrom {
			return ledger.ErrUnavailable
		}
		return nil
	}
	registry, gauges := prometheus.NewRegistry(), make(chan map[string]float64, 1)
	gather := sync.OnceFunc(func() {
		sums := map[string]float64{}
		families, _ := registry.Gather()
		for _, f := range families {
			for _, m := range f.GetMetric() {
				sums[f.GetName()] += m.GetGauge().GetValue()
			}
		}
		gauges <- sums
	})
	b.start(inSmallBatches, func(c *Config) {
		c.Registry = registry
		c.OnBatch = func(r BatchReport) {
			if !r.Committed {
				gather()
			}
		}
	})
	got := <-gauges
	require.Positive(t, got["dedup_oldest_unprocessed_seconds"])
	require.InDelta(t, 47-failFrom, got["dedup_lag_records"], 0, "45 records and two markers")
}

// clientBuffer is a hook that finds the most records that the Kafka client kept of one fetch.
type clientBuffer struct {
	mu        sync.Mutex
	now, most int
}

func (c *clientBuffer) OnBrokerWrite(_ kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, _ error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if key == kmsg.Fetch.Int16() {
		c.now = 0
	}
}

func (c *clientBuffer) OnFetchRecordBuffered(*kgo.Record) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now++
	c.most = max(c.most, c.now)
}

func TestClientBuffersTheBytesOfOneBatchInFlight(t *testing.T) {
	t.Parallel()
	const size, perBatch = 200 << 10, 4
	b, want, buffer := setup(t), map[string]int{}, &clientBuffer{}
	cl, err := kgo.NewClient(kgo.SeedBrokers(b.cluster.ListenAddrs()...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.ZstdCompression()))
	require.NoError(t, err)
	defer cl.Close()
	for i := range 2 * inFlight * perBatch { // so compressible that one response has them all
		key := strconv.Itoa(i)
		want[cleanTopic+" "+key] = 1
		require.NoError(t, cl.ProduceSync(t.Context(), &kgo.Record{
			Topic: rawTopic, Key: []byte("large:as2"), Value: make([]byte, size), Headers: []kgo.RecordHeader{{Key: topics.HeaderKey, Value: []byte(key)}},
		}).FirstErr())
	}
	stop := b.start(func(c *Config) {
		c.FetchBudget = fetchbudget.New(2 * inFlight * perBatch * size)
		c.ClientOptions = append(c.ClientOptions, kgo.WithHooks(buffer))
	})
	require.Equal(t, want, b.read(len(want)))
	stop()
	require.Positive(t, buffer.most)
	require.LessOrEqual(t, buffer.most, perBatch)
}
