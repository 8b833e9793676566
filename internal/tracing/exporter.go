package tracing

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"time"

	"github.com/go-logr/logr/funcr"
	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	sdk "go.opentelemetry.io/otel/sdk/trace"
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
		Timeout: requestTimeout, Transport: &http.Transport{Proxy: http.ProxyFromEnvironment},
		// A redirect would take the API key along, or turn a login page into a success.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	otlp, err := otlptracehttp.New(ctx, otlptracehttp.WithEndpointURL(url), otlptracehttp.WithHTTPClient(client),
		otlptracehttp.WithRetry(otlptracehttp.RetryConfig{Enabled: true, InitialInterval: firstRetry, MaxInterval: slowestRetry, MaxElapsedTime: retryFor}))
	if err != nil {
		return nil, fmt.Errorf("preparing the trace exporter: %w", err)
	}
	return &exporter{SpanExporter: otlp, url: url, client: client, log: log}, nil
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
