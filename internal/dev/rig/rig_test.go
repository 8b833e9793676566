package rig

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/wait"
)

func TestCommandDropsInheritedSettings(t *testing.T) {
	t.Setenv("DEDUP_LOG_LEVEL", "debug")
	t.Setenv("OTHER", "kept")
	sh := Program{Path: "sh", Config: "file", Env: []string{"DEDUP_ACTOR=first"}}.With("DEDUP_ACTOR=last")
	out, err := sh.Command(t.Context(), "-c", `echo "$DEDUP_LOG_LEVEL,$OTHER,$DEDUP_ACTOR,$0 $1"; exit 3`)
	require.Equal(t, ",kept,last,-c file\n", out)
	require.ErrorAs(t, err, new(*exec.ExitError))
	require.ErrorContains(t, err, out)
}

func TestConfig(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "dedup.yaml")
	require.NoError(t, Config{
		ID: "a", Brokers: []string{"k:1", "k:2"}, Postgres: "postgres://p", Partitions: 2,
		Settings: Settings{"kafka.group": "other", "postgres.pool": "{max: 4}"}, Flows: "\n\t- {match: x}\n\t- {match: y}\n",
	}.Write(path))
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, `topics:
  clean: clean.$1
  create: {partitions: 2, replication: 1}
  dead_letter: dead-letter.a
  duplicates: duplicates.a
  raw: '^raw-ingest\.(a\..+)$'
kafka: {brokers: ["k:1", "k:2"], group: other}
log: {format: text}
postgres: {pool: {max: 4}, url: "postgres://p"}
flows:
  - {match: x}
  - {match: y}
`, string(text))
}

func shell(t *testing.T, script string) *Process {
	t.Helper()
	p, err := Program{Path: "sh"}.Serve(filepath.Join(t.TempDir(), "log"), "-c", script)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, p.Kill()) })
	return p
}

func TestProcessThatEndsIsNeverReady(t *testing.T) {
	t.Parallel()
	p := shell(t, `echo "at $DEDUP_HTTP_LISTEN"; exit 3`)
	err := p.Ready(t.Context())
	require.ErrorContains(t, err, "exit code 3")
	require.ErrorContains(t, err, "at "+p.URL[len("http://"):])
	require.ErrorContains(t, p.Terminate(t.Context()), "exit code 3")
	_, err = p.Usage()
	require.Error(t, err)
}

func TestUntilEndsWithItsContext(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(io.EOF)
	require.ErrorIs(t, shell(t, "exec sleep 600").Until(ctx, func() bool { return false }), io.EOF)
}

func TestAwaitPausesLongerAfterACostlyQuestion(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		pauseAfter := func(cost time.Duration) time.Duration {
			var asked []time.Time
			require.NoError(t, Await(t.Context(), 100*time.Millisecond, func() (bool, error) {
				asked = append(asked, time.Now())
				return len(asked) == 2, wait.For(t.Context(), cost)
			}))
			return asked[1].Sub(asked[0]) - cost
		}
		require.Equal(t, 100*time.Millisecond, pauseAfter(time.Millisecond))
		require.Equal(t, 400*time.Millisecond, pauseAfter(200*time.Millisecond))
		require.Equal(t, time.Second, pauseAfter(time.Minute))
	})
}

func TestUsage(t *testing.T) {
	t.Parallel()
	require.NoError(t, Poll(t.Context(), time.Microsecond, func() (bool, error) {
		used, err := UsageOf(os.Getpid())
		require.Greater(t, used.RSS, int64(1<<20), "bytes, not kilobytes")
		require.GreaterOrEqual(t, used.Peak, used.RSS)
		require.GreaterOrEqual(t, used.Files, 3)
		return used.CPU > 0, err
	}))
}

func TestMetrics(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `m{a="1",b="2"} 3
m{a="2"} 4
m2 9
# TYPE h histogram
h_bucket{le="0.001"} 5
h_bucket{le="+Inf"} 6
h_sum 0.5
h_count 6
`)
	}))
	defer server.Close()
	m, err := (&Process{URL: server.URL}).Metrics(t.Context())
	require.NoError(t, err)
	require.Equal(t, []float64{7, 3, 0, 0, 5, 6, 6}, []float64{
		m.Sum("m"), m.Sum("m", `b="2"`, `a="1"`), m.Sum("m", `a="2"`, `b="2"`), m.Sum("absent"),
		m.Sum("h_bucket", `le="0.001"`), m.Sum("h_bucket", `le="+Inf"`), m.Sum("h_count"),
	})

	for _, name := range []string{"m", "m2", "absent", "h_bucket", "h_sum", "h_count"} {
		alone, err := (&Process{URL: server.URL}).Metric(t.Context(), name)
		require.NoError(t, err)
		require.InDelta(t, m.Sum(name), alone, 0, name)
	}
}
