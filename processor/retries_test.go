package processor

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"net"
	"regexp"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/plugin/kslog"

	"dedupledger/internal/dev/hung"
	"dedupledger/ledger"
)

// When the ledger answers one session, those that wait for it ask at once, and not at
// the end of their waits, which are seconds long by then.
func TestAnAnswerWakesTheSessionsThatWait(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		proc := New(Config{Sessions: 3, Registry: prometheus.NewRegistry()})
		sessionOf := func(i int) *session {
			s := newSession(&env{proc: proc, cfg: &proc.cfg, m: proc.m, state: proc.states[i], log: slog.New(slog.DiscardHandler)})
			s.assigned.parts = map[topicPartition]*part{{"raw", 0}: {phase: pending}}
			s.retries.failures = 100
			return s
		}
		first, postponed, busy := sessionOf(0), sessionOf(1), sessionOf(2)
		first.retries.noteFailure("asking", ledger.ErrUnavailable)
		postponed.retries.postpone(ledger.ErrUnavailable)
		postponed.retries.wake()
		require.Empty(t, postponed.assigned.waiting(), "before anybody has had an answer")

		began := time.Now()
		waited := make(chan time.Duration)
		go func() {
			busy.retries.afterFailure(t.Context(), "registering", ledger.ErrUnavailable)
			waited <- time.Since(began)
		}()
		synctest.Wait()
		<-time.After(time.Second) // of the bubble
		first.retries.ledgerAnswered()
		require.Equal(t, time.Second, <-waited, "a session that waits between two batches")
		postponed.retries.wake()
		require.Len(t, postponed.assigned.waiting(), 1, "partitions that wait for the position rule")
	})
}

func TestEachActivationCostsAnIdleSessionOneShortWait(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		proc := New(Config{Sessions: 1, Registry: prometheus.NewRegistry()})
		s := newSession(&env{proc: proc, cfg: &proc.cfg, m: proc.m, state: proc.states[0], log: slog.New(slog.DiscardHandler)})
		for range 5 {
			began := time.Now() // of the bubble
			s.retries.afterFailure(t.Context(), "flushing positions", ledger.ErrFenced)
			require.LessOrEqual(t, time.Since(began), retryMin)
		}
	})
}

// silentPositions does not answer while it is silent.
type silentPositions struct {
	*memLedger
	silent atomic.Bool
	asked  atomic.Int32 // while silent
}

func (s *silentPositions) Fence(ctx context.Context, k ledger.PositionKey, c ledger.FencingToken) (ledger.PositionRow, bool, error) {
	if s.silent.Load() {
		s.asked.Add(1)
		return ledger.PositionRow{}, false, ledger.ErrUnavailable
	}
	return s.memLedger.Fence(ctx, k, c)
}

// lines is a log that is counted.
type lines struct {
	mu   sync.Mutex
	text []byte
}

func (l *lines) Write(line []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text = append(l.text, line...)
	return len(line), nil
}

func (l *lines) count(text string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return bytes.Count(l.text, []byte(text))
}

func gauge(reg *prometheus.Registry, name string) (float64, error) {
	all, err := reg.Gather()
	if err != nil {
		return 0, err
	}
	for _, f := range all {
		if f.GetName() == name {
			return f.GetMetric()[0].GetGauge().GetValue(), nil
		}
	}
	return 0, errors.New(name + " is not there")
}

// The ledger fails and comes back while no message comes: the filter is ready
// again without one.
func TestAnIdleFilterKnowsThatTheLedgerIsBack(t *testing.T) {
	t.Parallel()
	b := setup(t)
	reg := prometheus.NewRegistry()
	positions := &silentPositions{memLedger: b.ledger}
	positions.silent.Store(true)
	var log lines
	b.start(func(c *Config) {
		c.Ledger.Positions, c.Registry = positions, reg
		c.Log = slog.New(slog.NewTextHandler(&log, nil))
	})
	require.Eventually(t, func() bool {
		v, err := gauge(reg, "dedup_ledger_blocked_seconds")
		return err == nil && v > 0
	}, hung.Limit, 5*time.Millisecond, "blocked")
	require.Eventually(t, func() bool { return positions.asked.Load() > 3 }, hung.Limit, 5*time.Millisecond, "asked again")
	require.Equal(t, 1, log.count("PostgreSQL is unavailable"), "not at each try")
	positions.silent.Store(false)
	require.Eventually(t, func() bool {
		v, err := gauge(reg, "dedup_ledger_blocked_seconds")
		return err == nil && v == 0
	}, hung.Limit, 5*time.Millisecond, "answering again")
	require.Eventually(t, func() bool { return log.count("PostgreSQL accepts the filter's requests again") == 1 }, hung.Limit, 5*time.Millisecond)
}

func TestAnOutageIsLoggedOnceAMinute(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var out lines
		monitored := ""
		log := summarizeOutages(slog.New(slog.NewTextHandler(&out, nil)), func(service string) bool { return service == monitored })
		failFor := func(seconds int) {
			for i := range seconds {
				log.With("session", i).Warn("retrying", "error", ledger.ErrUnavailable)
				log.With("session", i).Error("dialing", "err", &net.OpError{Op: "dial", Err: errors.New("refused")})
				<-time.After(time.Second)
			}
		}
		failFor(70)
		require.Equal(t, 2, out.count("PostgreSQL is unavailable"))
		require.Equal(t, 2, out.count("Kafka broker is unreachable"))
		require.Equal(t, 4, out.count("No Kafka data is at risk"))
		require.Equal(t, 4, out.count("\n"))

		monitored = serviceKafka
		failFor(60)
		require.Equal(t, 3, out.count("service=postgres"))
		require.Equal(t, 2, out.count("service=kafka"), "the caller logs this outage")

		log.Warn("denied", "error", ledger.ErrDenied)
		require.Equal(t, 1, out.count("msg=denied"), "other errors pass through")
	})
}

// franz-go's own warnings are part of the summary.
func TestALostBrokerIsLoggedOnce(t *testing.T) {
	t.Parallel()
	b := setup(t)
	var log lines
	var down atomic.Bool
	connected, disconnect := context.WithCancel(t.Context())
	defer disconnect()
	dial := func(ctx context.Context, network, addr string) (net.Conn, error) {
		if down.Load() {
			return nil, &net.OpError{Op: "dial", Err: errors.New("refused")}
		}
		conn, err := new(net.Dialer).DialContext(ctx, network, addr)
		if err == nil && connected.Err() == nil {
			context.AfterFunc(connected, func() { _ = conn.Close() })
		}
		return conn, err
	}
	b.start(func(c *Config) {
		c.Log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
		c.MaxRecord = 1 << 10 // fits the topics, so there are no other warnings
		c.ClientOptions = []kgo.Opt{kgo.Dialer(dial), kgo.RetryBackoffFn(func(int) time.Duration { return 10 * time.Millisecond })}
	})
	b.produce(0, "a")
	require.Eventually(t, func() bool { return log.count("batch committed") > 0 }, hung.Limit, 5*time.Millisecond)
	down.Store(true)
	defer down.Store(false)
	disconnect()
	require.Eventually(t, func() bool { return log.count("unable to open connection") > 10 }, hung.Limit, 5*time.Millisecond)
	require.Equal(t, 1, log.count("Kafka broker is unreachable"))
	log.mu.Lock()
	defer log.mu.Unlock()
	require.Len(t, regexp.MustCompile(`level=(WARN|ERROR).*`).FindAllString(string(log.text), -1), 1)
}

func TestLibraryLog(t *testing.T) {
	t.Parallel()
	for level, want := range map[slog.Level]kgo.LogLevel{
		slog.LevelDebug: kgo.LogLevelDebug,
		slog.LevelInfo:  kgo.LogLevelWarn,
		slog.LevelWarn:  kgo.LogLevelWarn,
		slog.LevelError: kgo.LogLevelError,
	} {
		log := slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: level}))
		require.Equal(t, want, kafkaLog{kslog.New(log)}.Level(), level)
	}
}
