// Package tracing exports an OpenTelemetry span for each API request and Kafka batch.
//
// Spans are made after the work has ended, from its timestamps, so the API and the filter
// need only a hook. They hold no keys, payloads, query strings or error texts.
package tracing

import (
	"context"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"

	"dedupledger/internal/config"
	"dedupledger/processor"
)

const (
	serviceName = "dedup-ledger"
	// spansPerExport keeps a request of fully linked batches near 3 MB, below common receiver limits.
	spansPerExport = 128
)

// Hooks create the spans. They are nil while tracing is off.
type Hooks struct {
	Request func(r *http.Request, route, requestID string, status int, start time.Time)
	Batch   func(processor.BatchReport)
}

// Start begins exporting to otel.endpoint, if it is set. stop sends the remaining spans.
func Start(ctx context.Context, cfg *config.Config, version string, log *slog.Logger) (h Hooks, stop func(context.Context), err error) {
	if cfg.OTel.Endpoint == "" {
		return Hooks{}, func(context.Context) {}, nil
	}
	if strings.EqualFold(strings.TrimSpace(os.Getenv("OTEL_SDK_DISABLED")), "true") {
		log.Info("OTEL_SDK_DISABLED is set: no traces are exported")
		return Hooks{}, func(context.Context) {}, nil
	}
	routeLibraryLog(log)
	e, err := newExporter(ctx, strings.TrimSuffix(strings.TrimRight(cfg.OTel.Endpoint, "/"), tracesPath)+tracesPath, log)
	if err != nil {
		return Hooks{}, nil, err
	}
	provider := sdk.NewTracerProvider(sdk.WithResource(describe(ctx, version)), sdk.WithBatcher(e, sdk.WithMaxExportBatchSize(spansPerExport)),
		sdk.WithSampler(sdk.ParentBased(linkSampler{sdk.TraceIDRatioBased(cfg.OTel.SampleRatio)})))
	log.Info("exporting traces", "endpoint", e.url, "sample_ratio", cfg.OTel.SampleRatio)
	if cfg.OTel.SampleRatio == 0 {
		log.Info("otel.sample_ratio is 0: only requests and records with a sampled traceparent are traced")
	}
	s := spans{tracer: provider.Tracer(serviceName), group: cfg.Kafka.Group}
	return Hooks{Request: s.request, Batch: s.batch}, func(ctx context.Context) {
		if err := provider.Shutdown(ctx); err != nil {
			log.Warn("the last spans were not exported", "error", err)
		}
	}, nil
}

// describe returns the process's attributes as valid UTF-8; protobuf would refuse every
// export otherwise.
func describe(ctx context.Context, version string) *resource.Resource {
	// On an error the usable attributes remain. The SDK reads the variable again and logs it.
	found, _ := resource.New(ctx,
		resource.WithAttributes(attribute.String("service.name", serviceName), attribute.String("service.version", version)),
		resource.WithHost(), resource.WithTelemetrySDK(), resource.WithFromEnv())
	all := found.Attributes()
	for i, a := range all {
		all[i] = a.Key.String(strings.ToValidUTF8(a.Value.AsString(), "\uFFFD"))
	}
	return resource.NewSchemaless(all...)
}

// linkSampler samples every span that has a link, so that a sampled record always shows
// its batch. Only sampled records are linked.
type linkSampler struct{ sdk.Sampler }

func (s linkSampler) ShouldSample(p sdk.SamplingParameters) sdk.SamplingResult {
	if len(p.Links) > 0 {
		return sdk.SamplingResult{Decision: sdk.RecordAndSample}
	}
	return s.Sampler.ShouldSample(p)
}
