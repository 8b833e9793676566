package tracing

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"time"

	"github.com/go-logr/logr/funcr"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	sdk "go.opentelemetry.io/otel/sdk/trace"

	"dedupledger/internal/base/connect"
)

const (
	tracesPath     = "/v1/traces"
	requestTimeout = 10 * time.Second
	firstRetry     = 200 * time.Millisecond
	slowestRetry   = 5 * time.Second
	retryFor       = 30 * time.Second
)

// exporter adds logging of outages to OpenTelemetry's OTLP/HTTP exporter. The SDK never
// calls ExportSpans concurrently.
type exporter struct {
	sdk.SpanExporter
	url    string
	client *http.Client
	log    *slog.Logger
	failed int // spans since the last successful export
}

func newExporter(ctx context.Context, url string, log *slog.Logger) (*exporter, error) {
	client := &http.Client{
		Timeout: requestTimeout, Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: tlsFromEnvironment(log)},
		// A redirect would take the API key along, or turn a login page into a success.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	otlp, err := otlptracehttp.New(ctx, otlptracehttp.WithEndpointURL(url), otlptracehttp.WithHTTPClient(client),
		otlptracehttp.WithTLSClientConfig(nil), // the client has it; the library refuses one beside an http URL
		otlptracehttp.WithRetry(otlptracehttp.RetryConfig{Enabled: true, InitialInterval: firstRetry, MaxInterval: slowestRetry, MaxElapsedTime: retryFor}))
	if err != nil {
		return nil, fmt.Errorf("preparing the trace exporter: %w", err)
	}
	return &exporter{SpanExporter: otlp, url: url, client: client, log: log}, nil
}

// tlsFromEnvironment follows OpenTelemetry's certificate variables, which the library does not
// apply to a client of ours. Unusable files do not stop the process: verdicts need no traces.
func tlsFromEnvironment(log *slog.Logger) *tls.Config {
	variable := func(name string) string {
		return cmp.Or(os.Getenv("OTEL_EXPORTER_OTLP_TRACES_"+name), os.Getenv("OTEL_EXPORTER_OTLP_"+name))
	}
	files := connect.TLS{CAFile: variable("CERTIFICATE"), CertFile: variable("CLIENT_CERTIFICATE"), KeyFile: variable("CLIENT_KEY")}
	c, err := files.Config("")
	if err != nil {
		log.Warn("cannot use the files of the OTEL_EXPORTER_OTLP_ certificate variables; exporting without them", "error", err)
		return nil
	}
	if files.CertFile != "" { // client certificates are often short-lived
		c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			current, err := files.Config("")
			if err != nil {
				return nil, err
			}
			return &current.Certificates[0], nil
		}
	}
	return c
}

// ExportSpans logs the start and the end of an outage. It returns no error, which the
// SDK would log for every export.
func (e *exporter) ExportSpans(ctx context.Context, spans []sdk.ReadOnlySpan) error {
	switch err := e.SpanExporter.ExportSpans(ctx, spans); {
	case err != nil:
		if e.failed == 0 {
			e.log.Warn("cannot export traces, or some were rejected; verdicts are unaffected. otel.endpoint must be an OTLP/HTTP receiver, usually on port 4318",
				"endpoint", e.url, "error", fmt.Sprintf("%.500s", err)) // it quotes the response
		}
		e.failed += len(spans)
	case e.failed > 0:
		e.log.Info("exporting traces again", "failed_spans", e.failed)
		e.failed = 0
	}
	return nil
}

func (e *exporter) Shutdown(ctx context.Context) error {
	defer e.client.CloseIdleConnections()
	return e.SpanExporter.Shutdown(ctx)
}

// routeLibraryLog sends OpenTelemetry's process-wide messages to log instead of stderr.
// It drops their arguments, which quote malformed headers with their credentials.
func routeLibraryLog(log *slog.Logger) {
	const message = "OpenTelemetry reports a problem; check the OTEL_ variables"
	otel.SetErrorHandler(otel.ErrorHandlerFunc(func(err error) { log.Warn(message, "error", err) }))
	otel.SetLogger(funcr.New(func(_, text string) { log.Warn(message, "error", text) },
		funcr.Options{RenderArgsHook: func([]any) []any { return nil }}))
}
