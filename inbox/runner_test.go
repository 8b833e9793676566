package inbox_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/inbox"
	"dedupledger/integration/testbed"
)

// stream is one consumer's topics and configuration.
type stream struct {
	inbox.RunnerConfig
	t     *testing.T
	kafka *kgo.Client
}

func newStream(t *testing.T) *stream {
	t.Helper()
	return &stream{
		t: t, kafka: bed.Kafka(t),
		Consumer: testbed.Name(), Topics: []string{bed.Topic(t, nil)}, DeadLetterTopic: bed.Topic(t, map[string]*string{"max.message.bytes": new("2000")}),
		Kafka:       []kgo.Opt{kgo.SeedBrokers(bed.KafkaBrokers...), kgo.FetchMaxWait(100 * time.Millisecond), kgo.MetadataMinAge(100 * time.Millisecond)},
		MaxAttempts: 2, MinBackoff: time.Millisecond, Logger: slog.New(slog.DiscardHandler),
	}
}

func (s *stream) produce(key, id, value string) {
	s.t.Helper()
	r := &kgo.Record{Topic: s.Topics[0], Key: []byte(key), Value: []byte(value)}
	if id != "" {
		r.Headers = []kgo.RecordHeader{{Key: "dedup-id", Value: []byte(id)}}
	}
	require.NoError(s.t, s.kafka.ProduceSync(s.t.Context(), r).FirstErr())
}

// committed sums the group's offsets.
func (s *stream) committed() (sum int64) {
	var offsets kadm.OffsetResponses
	var err error
	testbed.Until(s.t, "the group has a coordinator", func() bool {
		offsets, err = kadm.NewClient(s.kafka).FetchOffsets(s.t.Context(), s.Consumer)
		return !kerr.IsRetriable(err)
	})
	if !errors.Is(err, kerr.GroupIDNotFound) {
		require.NoError(s.t, err)
	}
	offsets.Each(func(o kadm.OffsetResponse) { sum += o.At })
	return sum
}

func (s *stream) runner(pool *pgxpool.Pool, fn func(context.Context, pgx.Tx, *inbox.Message) error) *inbox.Runner {
	r, err := inbox.New(pool).NewRunner(s.RunnerConfig, fn)
	require.NoError(s.t, err)
	return r
}

func (s *stream) consume(r *inbox.Runner, offsets int64) {
	defer testbed.Background(s.t, r.Run)()
	s.awaitCommitted(offsets)
}

func (s *stream) awaitCommitted(offsets int64) {
	testbed.Until(s.t, "the offsets are committed", func() bool { return s.committed() >= offsets })
}

func applyValue(ctx context.Context, tx pgx.Tx, m *inbox.Message) error {
	return apply(ctx, tx, string(m.Value))
}

func TestDeadLettersAndTheirRetry(t *testing.T) {
	t.Parallel()
	pool, s, registry := setup(t), newStream(t), prometheus.NewPedanticRegistry()
	var log bytes.Buffer
	s.Registerer, s.Logger = registry, slog.New(slog.NewTextHandler(&log, nil))
	for _, id := range []string{"fail", "panic", "unreadable", "", "\xff", "good", "good"} {
		s.produce("k", id, id)
	}
	s.consume(s.runner(pool, applyValue), 7)
	require.Equal(t, []string{"good"}, effects(t, pool))
	require.Equal(t, 1, testbed.Value[int](t, pool, "select count(*) from dedup_inbox"))
	name := "dedup_inbox_messages_total " + s.Consumer
	require.Subset(t, testbed.Metrics(t, registry), map[string]int{name + " handled": 1, name + " duplicate": 1, name + " dead": 5})
	letters := bed.Records(t, s.DeadLetterTopic)
	require.Len(t, letters, 5)
	for i, want := range [][2]string{{"handler.failed", "2"}, {"handler.panic", "2"}, {"message.unreadable", "1"}, {"id.missing", "1"}, {"id.malformed", "1"}} {
		require.Subset(t, letters[i].Headers, []kgo.RecordHeader{{Key: "dedup-inbox-code", Value: []byte(want[0])}, {Key: "dedup-inbox-attempts", Value: []byte(want[1])}})
		require.NotContains(t, fmt.Sprintf("%s %s", letters[i].Headers, &log), errHandler.Error())
	}

	s.Registerer = nil
	fixed := s.runner(pool, func(ctx context.Context, tx pgx.Tx, m *inbox.Message) error {
		require.Equal(t, s.Topics[0], m.Topic)
		return apply(ctx, tx, "fixed "+string(m.Value))
	})
	retry := func(r *inbox.Runner, want inbox.Retried) {
		got, err := r.RetryDeadLetters(t.Context())
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	retry(fixed, inbox.Retried{Handled: 3, Dead: 2})
	retry(fixed, inbox.Retried{Dead: 2})
	s.Consumer = testbed.Name()
	retry(s.runner(pool, applyValue), inbox.Retried{})
	require.Equal(t, []string{"good", "fixed fail", "fixed panic", "fixed unreadable"}, effects(t, pool))
}

func TestOrderPerKeySurvivesRetries(t *testing.T) {
	t.Parallel()
	pool, s := setup(t), newStream(t)
	want, got := map[string][]string{}, map[string][]string{}
	for i := range 30 {
		key := strconv.Itoa(i % 5)
		value := fmt.Sprint(key, "-", i)
		want[key] = append(want[key], value)
		s.produce(key, value, value)
	}
	var tried sync.Map
	s.consume(s.runner(pool, func(ctx context.Context, tx pgx.Tx, m *inbox.Message) error {
		if _, again := tried.LoadOrStore(m.ID, true); !again && m.Offset%3 == 0 {
			return errHandler
		}
		return applyValue(ctx, tx, m)
	}), 30)
	for _, value := range effects(t, pool) {
		got[value[:1]] = append(got[value[:1]], value)
	}
	require.Equal(t, want, got)
}

func TestAbortedRecordsAreNotHandled(t *testing.T) {
	t.Parallel()
	s := newStream(t)
	s.kafka = bed.Kafka(t, kgo.TransactionalID(s.Consumer))
	for _, commit := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
		require.NoError(t, s.kafka.BeginTransaction())
		s.produce("k", fmt.Sprint("committed=", commit), "x")
		require.NoError(t, s.kafka.EndTransaction(t.Context(), commit))
	}
	marks, err := inbox.NewMemoryMarks(10)
	require.NoError(t, err)
	var ids []string
	r, err := inbox.NewMarksRunner(marks, s.RunnerConfig, func(_ context.Context, m *inbox.Message) error {
		ids = append(ids, m.ID)
		return nil
	})
	require.NoError(t, err)
	s.consume(r, 3)
	require.Equal(t, []string{"committed=true"}, ids)
}

func TestShutdownAndOutageMakeNoDeadLetter(t *testing.T) {
	t.Parallel()
	pool, s := setup(t), newStream(t)
	s.MaxAttempts = 1
	s.produce("k", "1", "good")
	ctx, shutDown := context.WithCancel(t.Context())
	defer shutDown()
	require.NoError(t, s.runner(pool, func(context.Context, pgx.Tx, *inbox.Message) error {
		shutDown()
		return errHandler
	}).Run(ctx))
	require.Zero(t, s.committed())

	flaky, refusals := testbed.Flaky(t, pool)
	refusals.Store(5)
	s.consume(s.runner(flaky, applyValue), 1)
	require.Equal(t, []string{"good"}, effects(t, pool))
	require.Empty(t, bed.Records(t, s.DeadLetterTopic))
}

func TestRunnerStopsRatherThanLoseARecord(t *testing.T) {
	t.Parallel()
	pool, s := setup(t), newStream(t)
	s.produce(strings.Repeat("k", 200_000), "1", "fail")
	require.ErrorIs(t, s.runner(bed.Pool(t), applyValue).Run(t.Context()), inbox.ErrNotMigrated)
	require.ErrorIs(t, s.runner(pool, applyValue).Run(t.Context()), kerr.MessageTooLarge)
	s.DeadLetterTopic = testbed.Name()
	require.ErrorIs(t, s.runner(pool, applyValue).Run(t.Context()), kerr.UnknownTopicOrPartition)
	require.Zero(t, s.committed())
}
