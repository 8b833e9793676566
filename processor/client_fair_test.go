package processor

import (
	"context"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

func TestShorterPartitionsLeaveTheirShare(t *testing.T) {
	t.Parallel()
	for want, records := range map[int][]int{500: {3, 9000}, 399: {5, 900, 900, 900, 900, 900}, 250: {251, 251, 251, 251, 251, 251, 251, 251}} {
		counts := map[topicPartition]int{}
		for i, n := range records {
			counts[topicPartition{rawTopic, int32(i)}] = n
		}
		require.Equal(t, want, batchLimits{total: 2000, each: 500}.share(counts), records)
	}
}

func TestBufferKeepsOrderAndLimits(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(1, 2))
	var q buffer
	var fetchedTo, takenTo [5]int64
	for step := 0; step < 500 || len(q.runs) > 0; step++ {
		if step < 500 {
			run := fetchedRun{topicPartition: topicPartition{rawTopic, rng.Int32N(5)}}
			value := make([]byte, rng.IntN(8))
			for range rng.IntN(20) {
				run.records = append(run.records, &kgo.Record{Offset: fetchedTo[run.partition], Value: value})
				run.bytes += int64(len(value))
				fetchedTo[run.partition]++
			}
			run.logEnd = fetchedTo[run.partition]
			q.add([]fetchedRun{run})
		}
		var f fetched
		limits, before := batchLimits{total: 1 + rng.IntN(20), each: 1 + rng.IntN(10), recordBytes: rng.Int64N(3)}, takenTo
		q.take(&f, limits, &narrowing{})
		require.LessOrEqual(t, f.records, limits.total)
		require.Equal(t, len(q.runs) > 0, f.backlog)
		for _, run := range f.runs {
			require.Equal(t, recordsSize(run.records), run.bytes)
			require.Equal(t, fetchedTo[run.partition], run.logEnd, "the lag counts from the last fetch")
			for _, r := range run.records {
				require.Equal(t, takenTo[run.partition], r.Offset)
				takenTo[run.partition]++
			}
			require.LessOrEqual(t, takenTo[run.partition]-before[run.partition], int64(limits.each))
		}
	}
	require.Equal(t, fetchedTo, takenTo)
}

func TestLargeRecordsCountAsSeveral(t *testing.T) {
	t.Parallel()
	for size, want := range map[int]int{usualRecord / 2: shortRun, 100 * usualRecord: shortRun / 100, 1000 * usualRecord: 1} {
		run := fetchedRun{records: slices.Repeat([]*kgo.Record{{Value: make([]byte, size)}}, 1000), bytes: int64(1000 * size)}
		q, f := buffer{runs: []fetchedRun{run}}, &fetched{}
		q.take(f, batchSize(0, 1, true), &narrowing{})
		require.Equal(t, want, f.records, size)
	}
}

const floodRecords = 3 * fullBuffer

// fetches lets the ledger wait for the broker, so that the order of records does not depend on
// which of the two gets the CPU.
type fetches struct {
	mu       sync.Mutex
	unpolled int
	liveTo   int64 // the next offset of partition 1
	changed  chan struct{}
}

func (f *fetches) OnFetchRecordBuffered(r *kgo.Record) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.unpolled++; r.Topic == rawTopic && r.Partition == 1 {
		f.liveTo = max(f.liveTo, r.Offset+1)
	}
	select {
	case f.changed <- struct{}{}:
	default:
	}
}

func (f *fetches) OnFetchRecordUnbuffered(*kgo.Record, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.unpolled--
}

// await returns once the client has so many live records, or cannot fetch before the next poll.
func (f *fetches) await(ctx context.Context, live int) {
	for ctx.Err() == nil {
		f.mu.Lock()
		done := f.liveTo >= int64(live) || f.unpolled > 0
		f.mu.Unlock()
		if done {
			return
		}
		select {
		case <-f.changed:
		case <-ctx.Done():
		}
	}
}

// neighbour sends a record to partition 1 whenever its previous one reaches the ledger, until
// the whole backlog of partition 0 has.
type neighbour struct {
	mu       sync.Mutex
	want     map[string]int
	floodAt  int64 // the next offset of the backlog
	sentAt   int64 // floodAt when the last record was sent
	overtook int   // records that waited for less than a short batch of the backlog
	live     chan struct{}
	done     chan struct{}
	fetches  fetches
	running  bool // partition 1 has delivered a record since the last failure, so it is not paused
}

func (n *neighbour) send(b *bundle) {
	key := "live" + strconv.Itoa(len(n.want))
	n.want[cleanTopic+" "+key], n.sentAt = 1, n.floodAt
	b.produce(1, key)
}

func (n *neighbour) see(b *bundle, c *ledger.Chunk) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for i := range c.Registrations {
		switch o := c.Registrations[i].Origin; {
		case n.floodAt == floodRecords:
		case o.Partition == 0:
			if n.floodAt = max(n.floodAt, o.Offset+1); n.floodAt == floodRecords {
				close(n.done)
			}
		default:
			if len(n.want) == floodRecords+1 {
				close(n.live)
			}
			if n.floodAt > 0 && n.floodAt-n.sentAt < shortBatch {
				n.overtook++
			}
			n.running = true
			n.send(b)
		}
	}
	if n.running {
		n.fetches.await(b.t.Context(), len(n.want)-floodRecords)
	}
}

// openFlood writes a backlog to partition 0, which appears at once when the client commits.
func (b *bundle) openFlood(want map[string]int) *kgo.Client {
	b.t.Helper()
	cl, err := kgo.NewClient(kgo.SeedBrokers(b.cluster.ListenAddrs()...), kgo.TransactionalID("flood"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	require.NoError(b.t, err)
	b.t.Cleanup(cl.Close)
	require.NoError(b.t, cl.BeginTransaction())
	for i := range floodRecords {
		key := strconv.Itoa(i)
		want[cleanTopic+" "+key] = 1
		cl.Produce(b.t.Context(), &kgo.Record{
			Topic: rawTopic, Key: []byte("flood:as2"), Value: []byte(strings.Repeat(key, 20)), Headers: []kgo.RecordHeader{{Key: topics.HeaderKey, Value: []byte(key)}},
		}, nil)
	}
	require.NoError(b.t, cl.Flush(b.t.Context()))
	return cl
}

func TestLiveRecordsOvertakeABacklog(t *testing.T) {
	t.Parallel()
	for name, failAt := range map[string]int64{"without a failure": floodRecords, "a registration fails": floodRecords / 2} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, n := setup(t), &neighbour{want: map[string]int{}, live: make(chan struct{}), done: make(chan struct{})}
			n.fetches.changed = make(chan struct{}, 1)
			flood := b.openFlood(n.want)
			n.send(b)
			var fail sync.Once
			b.ledger.fail = func(c *ledger.Chunk) (err error) {
				if c.Registrations[0].Origin.Offset >= failAt {
					fail.Do(func() { err, n.running = ledger.ErrUnavailable, false })
				}
				if err == nil {
					n.see(b, c)
				}
				return err
			}
			b.start(func(c *Config) {
				c.BatchRecords, c.ChunkRecords, c.liveFor = 0, 0, time.Hour
				c.ClientOptions = append(c.ClientOptions, kgo.WithHooks(&n.fetches))
			})
			<-n.live
			require.NoError(t, flood.EndTransaction(t.Context(), kgo.TryCommit))
			<-n.done
			require.Equal(t, n.want, b.read(len(n.want)))
			require.Empty(t, b.ledger.gaps)
			require.Greater(t, n.overtook, 3)
		})
	}
}
