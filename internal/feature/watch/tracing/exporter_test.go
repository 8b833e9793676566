package tracing

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	service "go.opentelemetry.io/proto/slim/otlp/collector/trace/v1"
	"google.golang.org/protobuf/proto"

	"dedupledger/integration/collector"
)

func oneSpan(h Hooks) { h.Batch(batch(1, "", true)) }

func TestTrailingCommaInResourceAttributes(t *testing.T) {
	t.Setenv("OTEL_RESOURCE_ATTRIBUTES", "site=bonn,")
	var c collector.Collector
	export(t, &c, 1, oneSpan)
	require.Equal(t, "bonn", c.Spans()[0].Resource["site"])
}

func TestSDKDisabled(t *testing.T) {
	t.Setenv("OTEL_SDK_DISABLED", "TRUE")
	log := export(t, http.NotFoundHandler(), 1, func(h Hooks) { require.Zero(t, h) })
	require.Contains(t, log, "OTEL_SDK_DISABLED")
}

func TestTracesHeaders(t *testing.T) {
	t.Setenv("OTEL_EXPORTER_OTLP_HEADERS", "key=general")
	t.Setenv("OTEL_EXPORTER_OTLP_TRACES_HEADERS", "key=traces")
	var key atomic.Value
	export(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { key.Store(r.Header.Get("Key")) }), 1, oneSpan)
	require.Equal(t, "traces", key.Load())
}

func TestMalformedHeadersAreReportedWithoutTheirText(t *testing.T) {
	t.Setenv("OTEL_EXPORTER_OTLP_HEADERS", "Authorization: Basic hunter2==,hunter2,a=hunter2%zz")
	log := export(t, &collector.Collector{}, 1, oneSpan)
	require.Contains(t, log, "invalid header key")
	require.NotContains(t, log, "hunter2")
}

func TestRetryAfter(t *testing.T) {
	t.Parallel()
	calls := make(chan time.Time, 2)
	export(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if calls <- time.Now(); len(calls) == 1 {
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusTooManyRequests)
		}
	}), 1, oneSpan)
	require.Len(t, calls, 2)
	first := <-calls
	require.GreaterOrEqual(t, (<-calls).Sub(first), time.Second)
}

func TestPartialRejectionIsLogged(t *testing.T) {
	t.Parallel()
	answer, err := proto.Marshal(&service.ExportTraceServiceResponse{
		PartialSuccess: &service.ExportTracePartialSuccess{RejectedSpans: 1, ErrorMessage: "over quota"},
	})
	require.NoError(t, err)
	log := export(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/x-protobuf")
		_, _ = w.Write(answer)
	}), 1, oneSpan)
	require.Contains(t, log, "over quota")
}

// A redirect would take the API key along, or turn a login page into a success.
func TestRedirectIsNotFollowed(t *testing.T) {
	t.Parallel()
	var c collector.Collector
	other := httptest.NewServer(&c)
	defer other.Close()
	log := export(t, http.RedirectHandler(other.URL+"/v1/traces", http.StatusTemporaryRedirect), 1, oneSpan)
	require.Contains(t, log, "307")
	require.Empty(t, c.Spans())
}

// The test server's certificate also serves as the client's.
func TestCertificateVariables(t *testing.T) {
	var c collector.Collector
	server := httptest.NewUnstartedServer(&c)
	server.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert}
	server.StartTLS()
	key, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	require.NoError(t, err)
	certificate := &pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}
	for name, block := range map[string]*pem.Block{"TRACES_CERTIFICATE": certificate, "CLIENT_CERTIFICATE": certificate, "CLIENT_KEY": {Type: "PRIVATE KEY", Bytes: key}} {
		file := filepath.Join(t.TempDir(), name)
		require.NoError(t, os.WriteFile(file, pem.EncodeToMemory(block), 0o600))
		t.Setenv("OTEL_EXPORTER_OTLP_"+name, file)
	}
	t.Setenv("OTEL_EXPORTER_OTLP_CERTIFICATE", filepath.Join(t.TempDir(), "missing"))
	log := exportTo(t, server, 1, oneSpan)
	require.Len(t, c.Spans(), 1, log)

	export(t, &c, 1, oneSpan)
	require.Len(t, c.Spans(), 2, "plain HTTP ignores them")
	t.Setenv("OTEL_EXPORTER_OTLP_TRACES_CERTIFICATE", "")
	require.Contains(t, export(t, &c, 1, oneSpan), "certificate variables")
	require.Len(t, c.Spans(), 3)
}
