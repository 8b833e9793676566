package outbox_test

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"dedupledger/outbox"
)

func TestHTTPConnectionsAreReused(t *testing.T) {
	t.Parallel()
	const workers = 25
	var opened atomic.Int32
	var round sync.WaitGroup
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		round.Done()
		round.Wait() // so that each request of a round has its own connection
		_, _ = w.Write([]byte("ok"))
	}))
	server.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateNew {
			opened.Add(1)
		}
	}
	server.Start()
	defer server.Close()
	for range 40 {
		var posts errgroup.Group
		round.Add(workers)
		for range workers {
			posts.Go(func() error { return (&outbox.HTTPSender{URL: server.URL}).Send(t.Context(), delivery()) })
		}
		require.NoError(t, posts.Wait())
	}
	// net/http drops a connection whose writer is scheduled 50 ms late. Its default limit would open over 900.
	require.Less(t, int(opened.Load()), 4*workers)
}

func TestTLSFailuresAreNamed(t *testing.T) {
	t.Parallel()
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert, MaxVersion: tls.VersionTLS12}
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	server.StartTLS()
	defer server.Close()
	with := func(change func(*tls.Config)) outbox.HTTPSender {
		transport := server.Client().Transport.(*http.Transport).Clone()
		change(transport.TLSClientConfig)
		return outbox.HTTPSender{URL: server.URL, Transport: transport}
	}
	for code, sender := range map[string]outbox.HTTPSender{
		"http.tls_unknown_authority": {URL: server.URL},
		"http.tls_wrong_host":        with(func(c *tls.Config) { c.ServerName = "other.invalid" }),
		"http.tls_expired":           with(func(c *tls.Config) { c.Time = func() time.Time { return server.Certificate().NotAfter.Add(time.Hour) } }),
		"http.tls_refused":           with(func(*tls.Config) {}),
		"http.tls_not_offered":       {URL: strings.Replace(serve(t, http.NotFound), "http", "https", 1)},
	} {
		failure, ok := errors.AsType[*outbox.SendError](sender.Send(t.Context(), delivery()))
		require.True(t, ok, code)
		require.Equal(t, code, failure.Code, failure.Err)
		require.True(t, failure.Pause)
	}
}
