package inbox

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/time/rate"
)

const (
	// Reading ahead lets other keys go on while one is retried. It ends at 64 MiB or 2,048 records.
	maxAheadBytes  = 64 << 20
	minRecordBytes = 32 << 10
	stopGrace      = 10 * time.Second
)

var errTopicsChanged = errors.New("a topic was deleted or created")

type topicPartition struct {
	topic     string
	partition int32
}

// session is one membership in the consumer group, for one set of topic IDs.
type session struct {
	*workers
	ids   map[string]kadm.TopicID
	end   context.CancelCauseFunc
	ahead atomic.Int64 // the weight of the unfinished records
	room  chan struct{}
	// committing orders the commits, and keeps a partition from being committed after its release.
	committing  sync.Mutex
	plainOffset bool // the broker refuses our metadata
	commitLog   rate.Sometimes

	mu         sync.Mutex
	partitions map[topicPartition]*partition
	fetched    map[topicPartition]progress // of assigned partitions that have had no record yet
}

// consume runs a session until ctx ends, a record can neither be handled nor dead-lettered,
// or the topics' IDs change. In the last case it returns the new IDs.
func (w *workers) consume(ctx context.Context, admin *kgo.Client, ids map[string]kadm.TopicID) (map[string]kadm.TopicID, error) {
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	s := &session{
		workers: w, ids: ids, end: end, room: make(chan struct{}, 1), commitLog: rate.Sometimes{Interval: 10 * time.Second},
		partitions: map[topicPartition]*partition{}, fetched: map[topicPartition]progress{},
	}
	cl, err := w.newClient(kgo.ConsumerGroup(w.config.Consumer), kgo.ConsumeTopics(w.config.Topics...),
		kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll(), kgo.OnOffsetsFetched(s.onFetched), kgo.AdjustFetchOffsetsFn(s.dropStaleOffsets),
		kgo.OnPartitionsRevoked(s.onRevoked), kgo.OnPartitionsLost(s.onLost))
	if err != nil {
		return nil, err
	}
	defer cl.CloseAllowingRebalance()
	var background sync.WaitGroup
	var changed map[string]kadm.TopicID
	background.Go(func() {
		changed = w.watchTopics(ctx, admin, ids)
		end(errTopicsChanged)
	})
	background.Go(func() {
		for sleep(ctx, commitInterval) == nil {
			s.commit(ctx, cl)
		}
	})
	for s.awaitRoom(ctx) {
		s.poll(ctx, cl)
	}
	background.Wait()
	s.release(context.WithoutCancel(ctx), cl, s.held(), true)
	if err := context.Cause(ctx); !errors.Is(err, errTopicsChanged) {
		return nil, err
	}
	return changed, nil
}

func weight(r *kgo.Record) int64 { return int64(max(len(r.Key)+len(r.Value), minRecordBytes)) }

func (s *session) awaitRoom(ctx context.Context) bool {
	for s.ahead.Load() >= maxAheadBytes && ctx.Err() == nil {
		select {
		case <-s.room:
		case <-ctx.Done():
		}
	}
	return ctx.Err() == nil
}

func (s *session) free(r *kgo.Record) {
	s.ahead.Add(-weight(r))
	select {
	case s.room <- struct{}{}:
	default:
	}
}

// poll blocks rebalances only while it queues the records.
func (s *session) poll(ctx context.Context, cl *kgo.Client) {
	fetches := cl.PollRecords(ctx, pollRecords)
	fetches.EachTopic(func(t kgo.FetchTopic) {
		t.EachRecord(func(r *kgo.Record) {
			s.ahead.Add(weight(r))
			if !s.partition(ctx, t.TopicID, r).add(r) {
				s.free(r)
			}
		})
	})
	cl.AllowRebalance()
	if ctx.Err() != nil {
		return
	}
	fetches.EachError(func(topic string, partition int32, err error) {
		s.config.Logger.Error("inbox fetch failed", "topic", topic, "partition", partition, "error", err)
	})
	if fetches.Empty() {
		_ = sleep(ctx, s.config.MinBackoff) // the caller checks ctx
	}
}

// partition returns the partition of r, and starts it at its first record.
func (s *session) partition(ctx context.Context, topic kadm.TopicID, r *kgo.Record) *partition {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := topicPartition{r.Topic, r.Partition}
	if p := s.partitions[key]; p != nil {
		return p
	}
	ctx, stop := context.WithCancel(ctx)
	work, abort := context.WithCancel(context.WithoutCancel(ctx))
	p := &partition{topic: topic, stop: stop, abort: abort, queues: map[string][]*kgo.Record{}}
	if earlier := s.fetched[key]; earlier.topic == topic {
		p.inherited, p.next.Offset = earlier.finished, earlier.offset
	}
	p.process = func(r *kgo.Record) bool {
		_, err := s.process(ctx, work, r)
		if err == nil {
			s.free(r)
		} else if ctx.Err() == nil {
			s.end(err)
		}
		return err == nil
	}
	delete(s.fetched, key)
	s.partitions[key] = p
	return p
}
