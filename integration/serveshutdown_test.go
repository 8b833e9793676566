package integration

import (
	"net/http"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAPIKeepsServingDuringTheShutdownDelay(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	const delay = "DEDUP_HTTP_SHUTDOWN_DELAY=10m"
	for key, f := range map[string]*filter{"serve": b.serve(t, delay), "run": b.start(t, 0, delay)} {
		closes := func() bool {
			r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, f.url+"/v1/whoami", http.NoBody)
			require.NoError(t, err)
			keepAlive := &http.Transport{}
			defer keepAlive.CloseIdleConnections()
			resp, err := keepAlive.RoundTrip(r)
			require.NoError(t, err)
			require.NoError(t, resp.Body.Close())
			require.Equal(t, http.StatusOK, resp.StatusCode)
			return resp.Close
		}
		require.False(t, closes())
		require.NoError(t, syscall.Kill(f.child.PID(), syscall.SIGTERM))
		f.awaitLog(t, "until load balancers")
		require.Contains(t, f.awaitNotReady(t), "stopping")
		require.Equal(t, "NEW", f.check(t, "", "acme:api", key, shaOne).verdict())
		require.True(t, closes())
	}
	b.serve(t, "DEDUP_HTTP_SHUTDOWN_DELAY=10ms").term(t)
}
