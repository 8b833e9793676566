package inbox_test

import (
	"context"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/inbox"
	"dedupledger/integration/testbed"
)

// flow is a runner with the default settings on records of one key, in virtual time.
type flow struct {
	t        *testing.T
	kafka    *kgo.Client
	runner   *inbox.Runner
	registry *prometheus.Registry
	sent     int

	mu      sync.Mutex
	outage  error
	until   time.Time
	handled []int64
	log     strings.Builder
}

func inVirtualTime(t *testing.T, name string, test func(*testing.T, *flow)) {
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) {
			var network kfake.VirtualNetwork
			cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.Ports(9092), kfake.ListenFn(network.Listen), kfake.SeedTopics(1, "clean", "failed"))
			require.NoError(t, err)
			defer cluster.Close()
			options := []kgo.Opt{kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.Dialer(network.DialContext)}
			f := &flow{t: t, registry: prometheus.NewRegistry()}
			f.kafka, err = kgo.NewClient(options...)
			require.NoError(t, err)
			defer f.kafka.Close()
			marks, err := inbox.NewMemoryMarks(1000)
			require.NoError(t, err)
			f.runner, err = inbox.NewMarksRunner(marks, inbox.RunnerConfig{
				Consumer: "billing", Topics: []string{"clean"}, DeadLetterTopic: "failed", Kafka: options,
				Registerer: f.registry, Logger: slog.New(slog.NewTextHandler(f, nil)),
			}, f.handle)
			require.NoError(t, err)
			stop := testbed.Background(t, f.runner.Run)
			defer stop()
			test(t, f)
			stop()
			require.NotContains(t, f.log.String(), errHandler.Error())
		})
	})
}

func (f *flow) Write(line []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.log.Write(line)
}

func (f *flow) handle(_ context.Context, m *inbox.Message) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case time.Now().Before(f.until):
		return f.outage
	case string(m.Value) == "x":
		return errHandler
	}
	f.handled = append(f.handled, m.Offset)
	return nil
}

func (f *flow) failFor(d time.Duration, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.outage, f.until = err, time.Now().Add(d)
}

func (f *flow) count(result string) int {
	return testbed.Metrics(f.t, f.registry)["dedup_inbox_messages_total billing "+result]
}

// send produces a good record for each "." and a bad one for each "x". All must be finished within limit.
func (f *flow) send(records string, limit time.Duration) {
	f.t.Helper()
	start := time.Now()
	for _, value := range records {
		f.sent++
		id := kgo.RecordHeader{Key: "dedup-id", Value: []byte(strconv.Itoa(f.sent))}
		f.kafka.Produce(f.t.Context(), &kgo.Record{Topic: "clean", Key: []byte("acme:as2"), Value: []byte{byte(value)}, Headers: []kgo.RecordHeader{id}}, nil)
	}
	for f.count("handled")+f.count("dead") < f.sent {
		require.Less(f.t, time.Since(start), limit, "%d handled, %d dead", f.count("handled"), f.count("dead"))
		<-time.After(time.Second)
	}
	f.t.Logf("%d handled and %d dead after %s", f.count("handled"), f.count("dead"), time.Since(start))
}

func TestTwentyBadRecordsAmongAHundredGoodOnes(t *testing.T) {
	t.Parallel()
	inVirtualTime(t, "in a row they share one patience", func(t *testing.T, f *flow) {
		f.send(strings.Repeat(".", 50)+strings.Repeat("x", 20)+strings.Repeat(".", 50), 3*time.Minute)
		require.Len(t, f.handled, 100)
		require.IsIncreasing(t, f.handled)
	})
	inVirtualTime(t, "apart each has its own", func(t *testing.T, f *flow) {
		f.send(strings.Repeat("x.....", 20), 24*time.Minute)
		require.Len(t, f.handled, 100)
		require.IsIncreasing(t, f.handled)
	})
}

func TestTenSecondOutageMakesNoDeadLetter(t *testing.T) {
	t.Parallel()
	for name, before := range map[string]struct {
		records string
		idle    time.Duration
	}{"at the start": {}, "after bad records and a success": {"xx.", 0}, "after bad records and a pause": {"xx", 15 * time.Second}} {
		inVirtualTime(t, name, func(t *testing.T, f *flow) {
			f.send(before.records, 2*time.Minute)
			<-time.After(before.idle)
			f.failFor(10*time.Second, errHandler)
			f.send(".....", time.Minute)
			require.Equal(t, strings.Count(before.records, "x"), f.count("dead"))
		})
	}
}

func TestTenMinuteOutage(t *testing.T) {
	t.Parallel()
	inVirtualTime(t, "ErrUnavailable makes no dead letter", func(t *testing.T, f *flow) {
		f.failFor(10*time.Minute, fmt.Errorf("%w: %w", inbox.ErrUnavailable, errHandler))
		f.send(strings.Repeat(".", 100), 11*time.Minute)
		require.Len(t, f.handled, 100)
		require.IsIncreasing(t, f.handled)
	})
	inVirtualTime(t, "other errors make dead letters, which a retry handles", func(t *testing.T, f *flow) {
		f.failFor(10*time.Minute, errHandler)
		f.send(strings.Repeat(".", 100), 10*time.Minute)
		<-time.After(time.Until(f.until))
		retried, err := f.runner.RetryDeadLetters(t.Context())
		require.NoError(t, err)
		require.Equal(t, inbox.Retried{Handled: 100}, retried)
		require.IsIncreasing(t, f.handled)
	})
}
