package hot

import (
	"context"
	"os/exec"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/hung"
)

func contextCancelled(t *testing.T) (context.Context, context.CancelFunc) {
	t.Helper()
	return context.WithCancel(t.Context())
}

func requireWithin(t *testing.T, what string, ok func() bool) {
	t.Helper()
	require.Eventually(t, ok, hung.Limit, 5*time.Millisecond, what)
}

// startRedis starts redis-server with these arguments and waits until it answers.
func startRedis(t *testing.T, args ...string) (addr string) {
	t.Helper()
	port, err := devservices.FreePort()
	require.NoError(t, err)
	args = append(args, "--port", strconv.Itoa(port), "--bind", "127.0.0.1",
		"--dir", t.TempDir(), "--save", "", "--daemonize", "no", "--logfile", "redis.log")
	cmd := exec.Command("redis-server", args...)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		require.NoError(t, cmd.Process.Kill())
		_, _ = cmd.Process.Wait()
	})
	addr = "127.0.0.1:" + strconv.Itoa(port)
	raw := rawClient(t, addr)
	requireWithin(t, "redis-server answers", func() bool { return raw.Ping(t.Context()).Err() == nil })
	return addr
}
