package tracing

import (
	"context"
	"net/http"
	"strconv"
	"strings"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"dedupledger/ledger"
	"dedupledger/processor"
	"dedupledger/topics"
)

const traceHeader = "traceparent"

// spans follows OpenTelemetry's semantic conventions for HTTP servers and messaging.
type spans struct {
	tracer trace.Tracer
	group  string
}

func (s spans) request(r *http.Request, route, requestID string, status int, start time.Time) {
	ctx := propagation.TraceContext{}.Extract(r.Context(), propagation.HeaderCarrier(r.Header))
	_, span := s.tracer.Start(ctx, "HTTP", trace.WithSpanKind(trace.SpanKindServer), trace.WithTimestamp(start))
	defer span.End()
	if !span.IsRecording() {
		return
	}
	span.SetAttributes(attribute.Int("http.response.status_code", status), attribute.String("dedup.request_id", requestID))
	// Without a route, the method and the path are arbitrary text of the caller.
	if route != "" {
		span.SetName(r.Method + " " + route)
		span.SetAttributes(attribute.String("http.request.method", r.Method), attribute.String("http.route", route))
	}
	if status >= http.StatusInternalServerError {
		span.SetStatus(codes.Error, "")
	}
}

func (s spans) batch(b processor.BatchReport) {
	_, span := s.tracer.Start(context.Background(), "process batch",
		trace.WithSpanKind(trace.SpanKindConsumer), trace.WithTimestamp(b.Polled), trace.WithLinks(links(b)...))
	defer span.End()
	if !span.IsRecording() {
		return
	}
	records, verdicts := 0, map[ledger.Verdict]int{}
	for _, v := range b.Records {
		records++
		verdicts[v]++
	}
	span.SetAttributes(
		attribute.String("messaging.system", "kafka"), attribute.String("messaging.operation.name", "process"),
		attribute.String("messaging.consumer.group.name", s.group), attribute.Int("messaging.batch.message_count", records),
		attribute.Int("dedup.session", b.Session))
	if !b.Registered.IsZero() {
		span.AddEvent("registered", trace.WithTimestamp(b.Registered))
	}
	if !b.Committed {
		span.SetStatus(codes.Error, "no commit was confirmed; uncommitted records are read again")
		return
	}
	for v, n := range verdicts {
		span.SetAttributes(attribute.Int("dedup.records."+strings.ToLower(v.String()), n))
	}
}

// links points to the producers' spans of the batch's first sampled records.
func links(b processor.BatchReport) []trace.Link {
	var all []trace.Link
	carrier := propagation.MapCarrier{}
	for r, verdict := range b.Records {
		header, found := topics.Last(r.Headers, traceHeader)
		if !found {
			continue
		}
		carrier[traceHeader] = string(header)
		link := trace.LinkFromContext(propagation.TraceContext{}.Extract(context.Background(), carrier))
		if !link.SpanContext.IsSampled() {
			continue
		}
		link.Attributes = []attribute.KeyValue{
			attribute.String("messaging.destination.name", r.Topic),
			attribute.String("messaging.destination.partition.id", strconv.Itoa(int(r.Partition))),
			attribute.Int64("messaging.kafka.offset", r.Offset),
		}
		if b.Committed {
			link.Attributes = append(link.Attributes, attribute.String("dedup.status", verdict.String()))
		}
		if all = append(all, link); len(all) == sdk.DefaultLinkCountLimit {
			break
		}
	}
	return all
}
