package cli

import (
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/connect"
	"dedupledger/internal/dev/devservices/pki"
)

// TestHealthcheck asks a listener in the filter's place; the real one is asked
// by docker-compose.yml.
func TestHealthcheck(t *testing.T) {
	t.Parallel()
	ready := true
	filter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/readyz" {
			http.NotFound(w, r)
		} else if !ready {
			w.WriteHeader(http.StatusServiceUnavailable)
			_, _ = w.Write([]byte(`{"status":"not ready","held":["raw-ingest.as2/3"]}` + "\n"))
		}
	}))
	defer filter.Close()
	at := strings.TrimPrefix(filter.URL, "http://")
	_, port, err := net.SplitHostPort(at)
	require.NoError(t, err)
	ask := func(listen string, more ...string) outcome {
		return call{environ: append([]string{
			"DEDUP_KAFKA_BROKERS=k:1", "DEDUP_REDIS_ADDRS=r:1", "DEDUP_POSTGRES_URL=postgres://p@h:1/d", "DEDUP_HTTP_LISTEN=" + listen,
		}, more...)}.run(t, "healthcheck")
	}

	for _, listen := range []string{at, ":" + port, "0.0.0.0:" + port} {
		require.Equal(t, outcome{code: exitDone}, ask(listen), listen)
	}
	require.Equal(t, outcome{code: exitDone}, ask("127.0.0.1:1", "DEDUP_HTTP_OPS_LISTEN="+at), "the ops pages have a port of their own")
	ready = false
	require.Equal(t, outcome{
		code: exitFailed, stderr: `dedup: not ready: {"status":"not ready","held":["raw-ingest.as2/3"]}` + "\n",
	}, ask(at))

	o := ask("")
	require.Equal(t, exitFailed, o.code)
	require.Contains(t, o.stderr, "http.listen is empty")
	filter.Close()
	o = ask(at)
	require.Equal(t, exitFailed, o.code)
	require.Contains(t, o.stderr, "the process is unreachable")
}

// TestHealthcheckByTLS: the certificate of another host name is taken where it is
// the configured one, and no other.
func TestHealthcheckByTLS(t *testing.T) {
	t.Parallel()
	ca, err := pki.NewAuthority("hub")
	require.NoError(t, err)
	dir := t.TempDir()
	keep := func(name string) {
		pair, err := ca.Issue(pki.Leaf{Name: "api.hub.example", Hosts: []string{"api.hub.example"}})
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(dir, name+".crt"), pair.Certificate, 0o600))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name+".key"), pair.Key, 0o600))
	}
	keep("ours")
	keep("other")
	served, err := connect.Listener{CertFile: filepath.Join(dir, "ours.crt"), KeyFile: filepath.Join(dir, "ours.key")}.Config()
	require.NoError(t, err)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	server.TLS = served
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelDebug)
	server.StartTLS()
	defer server.Close()
	ask := func(pair string) outcome {
		return call{environ: []string{
			"DEDUP_HTTP_LISTEN=" + strings.TrimPrefix(server.URL, "https://"),
			"DEDUP_HTTP_TLS_CERT_FILE=" + filepath.Join(dir, pair+".crt"), "DEDUP_HTTP_TLS_KEY_FILE=" + filepath.Join(dir, pair+".key"),
		}}.run(t, "healthcheck")
	}
	require.Equal(t, outcome{code: exitDone}, ask("ours"))
	o := ask("other")
	require.Equal(t, exitFailed, o.code)
	require.Contains(t, o.stderr, "its certificate does not match http.tls.cert_file")
}
