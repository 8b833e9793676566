package inbox_test

import (
	"context"
	"maps"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/inbox"
	"dedupledger/integration/testbed"
	"dedupledger/internal/dev/testtopic"
)

// tally counts the effects of each ID.
type tally struct {
	mu     sync.Mutex
	counts map[string]int
}

func (c *tally) add(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.counts == nil {
		c.counts = map[string]int{}
	}
	c.counts[id]++
}

func (c *tally) get() map[string]int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.counts)
}

// memoryRunner is like a new process: it remembers no marks.
func (s *stream) memoryRunner(fn func(context.Context, *inbox.Message) error) *inbox.Runner {
	marks, err := inbox.NewMemoryMarks(1000)
	require.NoError(s.t, err)
	r, err := inbox.NewMarksRunner(marks, s.RunnerConfig, fn)
	require.NoError(s.t, err)
	return r
}

// spread produces n records with ten keys, which fall on both partitions.
func (s *stream) spread(n int) (once map[string]int) {
	once = map[string]int{}
	for i := range n {
		s.produce(strconv.Itoa(i%10), strconv.Itoa(i), "x")
		once[strconv.Itoa(i)] = 1
	}
	return once
}

func TestOrderlyStopRepeatsNoEffect(t *testing.T) {
	t.Parallel()
	s := newStream(t)
	want := s.spread(100)
	var done tally
	// Two runs each leave keys behind, so that finished records follow unfinished ones.
	for _, run := range []struct {
		stuck   map[string]bool
		effects int
	}{{map[string]bool{"0": true, "13": true}, 81}, {map[string]bool{"50": true}, 95}} {
		ctx, stop := context.WithCancel(t.Context())
		require.NoError(t, s.memoryRunner(func(ctx context.Context, m *inbox.Message) error {
			if run.stuck[m.ID] {
				return inbox.ErrUnavailable
			}
			if done.add(m.ID); len(done.get()) == run.effects {
				stop()
			}
			return ctx.Err() // a stop lets the attempt finish
		}).Run(ctx))
		stop()
	}
	s.consume(s.memoryRunner(func(_ context.Context, m *inbox.Message) error {
		done.add(m.ID)
		return nil
	}), 100)
	require.Equal(t, want, done.get())
}

func TestBusyRunnerYieldsToARebalance(t *testing.T) {
	t.Parallel()
	s := newStream(t)
	s.Kafka = append(s.Kafka, kgo.HeartbeatInterval(100*time.Millisecond), kgo.RebalanceTimeout(time.Hour))
	s.MaxBackoff = 50 * time.Millisecond
	want := s.spread(100)
	var first, second, done tally
	testbed.Background(t, s.memoryRunner(func(_ context.Context, m *inbox.Message) error {
		if len(m.ID) > 1 && len(second.get()) == 0 { // the batch lasts until the other member has work
			return inbox.ErrUnavailable
		}
		first.add(m.ID)
		done.add(m.ID)
		return nil
	}).Run)
	testbed.Until(t, "the first member has begun", func() bool { return len(first.get()) == 10 })
	testbed.Until(t, "finished records are committed", func() bool { return s.committed() == 10 })
	s.consume(s.memoryRunner(func(_ context.Context, m *inbox.Message) error {
		second.add(m.ID)
		done.add(m.ID)
		return nil
	}), 100)
	require.Equal(t, want, done.get())
}

func TestRewindHandlesFinishedRecordsAgain(t *testing.T) {
	t.Parallel()
	s := newStream(t)
	s.spread(100)
	var done tally
	stop := testbed.Background(t, s.memoryRunner(func(_ context.Context, m *inbox.Message) error {
		if m.ID == "50" {
			return inbox.ErrUnavailable
		}
		done.add(m.ID)
		return nil
	}).Run)
	testbed.Until(t, "the other keys are finished", func() bool { return len(done.get()) == 95 })
	stop()

	admin := kadm.NewClient(s.kafka)
	committed, err := admin.FetchOffsets(t.Context(), s.Consumer)
	require.NoError(t, err)
	var rewound kadm.Offsets
	committed.Each(func(o kadm.OffsetResponse) {
		o.At = 0 // and the metadata stays
		rewound.Add(o.Offset)
	})
	require.NoError(t, admin.CommitAllOffsets(t.Context(), s.Consumer, rewound))
	var again tally
	s.consume(s.memoryRunner(func(_ context.Context, m *inbox.Message) error {
		again.add(m.ID)
		return nil
	}), 100)
	require.Len(t, again.get(), 100)
}

func TestRunnerFollowsRecreatedTopics(t *testing.T) {
	t.Parallel()
	pool, s := setup(t), newStream(t)
	testbed.Background(t, s.runner(pool, applyValue).Run)
	s.produce("k", "1", "unreadable")
	s.produce("k", "2", "old")
	s.awaitCommitted(2)

	s.recreate(s.DeadLetterTopic)
	s.produce("k", "3", "unreadable")
	s.awaitCommitted(3)
	require.Len(t, bed.Records(t, s.DeadLetterTopic), 1)

	s.recreate(s.Topics[0])
	want := []string{"old"}
	for _, id := range []string{"4", "5", "6", "7"} {
		s.produce("k", id, id)
		want = append(want, id)
	}
	s.awaitCommitted(4)
	require.Equal(t, want, effects(t, pool))
}

// Before Kafka 4.2, a late commit for the deleted topic lands on the new one.
func TestCommitForADeletedTopicSkipsNothing(t *testing.T) {
	t.Parallel()
	pool, s := setup(t), newStream(t)
	r := s.runner(pool, applyValue)
	s.produce("k", "old", "old")
	s.consume(r, 1)
	stale, err := kadm.NewClient(s.kafka).FetchOffsets(t.Context(), s.Consumer)
	require.NoError(t, err)

	s.recreate(s.Topics[0])
	s.produce("k", "1", "1")
	s.produce("k", "2", "2")
	testbed.Until(t, "the old offset is deleted", func() bool { return s.committed() == 0 })
	require.NoError(t, kadm.NewClient(s.kafka).CommitAllOffsets(t.Context(), s.Consumer, stale.Offsets()))
	s.consume(r, 2)
	require.Equal(t, []string{"old", "1", "2"}, effects(t, pool))
}

func (s *stream) recreate(topic string) {
	admin := kadm.NewClient(s.kafka)
	_, err := admin.DeleteTopic(s.t.Context(), topic)
	require.NoError(s.t, err)
	testbed.Until(s.t, "the topic is created again", func() bool {
		_, err := testtopic.Create(s.t.Context(), admin, 2, 1, nil, topic)
		return err == nil
	})
	s.kafka = bed.Kafka(s.t)
}
