//go:build long

package kubernetes

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// load registers new keys through something like a Service: each new connection goes to the
// next endpoint, and an open one stays where it is. Nothing is retried.
type load struct {
	requests atomic.Int64

	mu        sync.Mutex
	endpoints []*server
	turn      int
	failures  []string
}

func (l *load) dial(ctx context.Context, network, _ string) (net.Conn, error) {
	l.mu.Lock()
	l.turn++
	to := l.endpoints[l.turn%len(l.endpoints)]
	l.mu.Unlock()
	return new(net.Dialer).DialContext(ctx, network, to.http)
}

func (l *load) route(to ...*server) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.endpoints = slices.Clone(to)
}

// run is one client with a persistent connection.
func (l *load) run(ctx context.Context) {
	client := &http.Client{Transport: &http.Transport{DialContext: l.dial}}
	defer client.CloseIdleConnections()
	for ctx.Err() == nil {
		if err := register(context.WithoutCancel(ctx), client); err != nil {
			l.mu.Lock()
			l.failures = append(l.failures, err.Error())
			l.mu.Unlock()
		}
		l.requests.Add(1)
	}
}

func register(ctx context.Context, client *http.Client) error {
	body := fmt.Sprintf(`{"scope": "acme:api", "key": %q, "payloadSha256": %q}`, rand.Text(), strings.Repeat("ab", 32))
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://dedup-serve/v1/check-and-register", strings.NewReader(body))
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Authorization", "Bearer "+token)
	answer, err := send(client, r)
	if err == nil && !strings.Contains(string(answer), `"NEW"`) {
		return fmt.Errorf("answered %s", answer)
	}
	return err
}

func (l *load) await(t *testing.T, more int64) {
	t.Helper()
	want := l.requests.Load() + more
	until(t, "more requests are answered", func() bool { return l.requests.Load() >= want })
}

// rollingRestart replaces two API processes one by one under load, and returns the failed
// requests. As in Kubernetes, an endpoint is removed only some time after its SIGTERM.
func (r *release) rollingRestart(t *testing.T) []string {
	t.Helper()
	pods := []*server{r.startServer(t, "dedup-serve"), r.startServer(t, "dedup-serve")}
	var l load
	l.route(pods...)
	ctx, stop := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer stop()
	for range 8 {
		clients.Go(func() { l.run(ctx) })
	}
	for range 2 {
		old := pods[0]
		pods = append(pods, r.startServer(t, "dedup-serve"))
		l.route(pods...)
		l.await(t, 100)
		require.NoError(t, syscall.Kill(old.PID(), syscall.SIGTERM))
		until(t, "the old process is not ready", func() bool { return !old.ready(t) })
		l.await(t, 100)
		pods = pods[1:]
		l.route(pods...)
		until(t, "the old process has ended", old.ended)
		require.Zero(t, old.ExitCode())
		l.await(t, 100)
	}
	stop()
	clients.Wait()
	for _, p := range pods {
		require.NoError(t, p.Kill())
	}
	t.Logf("%d of %d requests failed", len(l.failures), l.requests.Load())
	return l.failures
}
