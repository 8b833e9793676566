package tracing

import (
	"context"
	"encoding/hex"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
	otlp "go.opentelemetry.io/proto/slim/otlp/trace/v1"
	"go.uber.org/goleak"

	"dedupledger/integration/collector"
	"dedupledger/internal/config"
	"dedupledger/ledger"
	"dedupledger/processor"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	traceID   = "0102030405060708090a0b0c0d0e0f10"
	parentID  = "1112131415161718"
	sampled   = "00-" + traceID + "-" + parentID + "-01"
	unsampled = "00-" + traceID + "-" + parentID + "-00"
)

// export runs work against the receiver, and returns the log after the last export.
func export(tb testing.TB, receiver http.Handler, ratio float64, work func(Hooks)) string {
	tb.Helper()
	server := httptest.NewServer(receiver)
	return exportTo(tb, server, ratio, work)
}

func exportTo(tb testing.TB, server *httptest.Server, ratio float64, work func(Hooks)) string {
	tb.Helper()
	defer server.Close()
	cfg := config.Default()
	cfg.OTel = config.OTel{Endpoint: server.URL + "/v1/traces/", SampleRatio: ratio}
	var log strings.Builder
	hooks, stop, err := Start(tb.Context(), cfg, "1.2.3", slog.New(slog.NewTextHandler(&log, nil)))
	require.NoError(tb, err)
	work(hooks)
	stop(tb.Context())
	return log.String()
}

func request(ctx context.Context, traceparent string) *http.Request {
	r := httptest.NewRequestWithContext(ctx, http.MethodGet, "/v1/history?key=private", nil)
	r.Header.Set(traceHeader, traceparent)
	return r
}

func batch(records int, traceparent string, committed bool) processor.BatchReport {
	r := &kgo.Record{Topic: "raw", Partition: 3, Offset: 7, Headers: []kgo.RecordHeader{{Key: "Traceparent", Value: []byte(traceparent)}}}
	return processor.BatchReport{
		Polled: time.Unix(1, 0), Registered: time.Unix(2, 0), Committed: committed,
		Records: func(yield func(*kgo.Record, ledger.Verdict) bool) {
			for range records {
				if !yield(r, ledger.Seen) {
					return
				}
			}
		},
	}
}

func TestOffHasNoHooks(t *testing.T) {
	t.Parallel()
	hooks, _, err := Start(t.Context(), config.Default(), "", nil)
	require.NoError(t, err)
	require.Zero(t, hooks)
}

func TestRequestSpan(t *testing.T) {
	t.Setenv("OTEL_RESOURCE_ATTRIBUTES", "service.name=hub,site=K%F6ln")
	var c collector.Collector
	export(t, &c, 0, func(h Hooks) {
		for _, parent := range []string{"", "malformed", unsampled, sampled} {
			h.Request(request(t.Context(), parent), "/v1/history", "r1", 503, time.Unix(1, 0))
		}
	})
	require.Len(t, c.Spans(), 1)
	s := c.Spans()[0]
	require.Equal(t, "GET /v1/history", s.GetName())
	require.Equal(t, traceID, hex.EncodeToString(s.GetTraceId()))
	require.Equal(t, parentID, hex.EncodeToString(s.GetParentSpanId()))
	require.Len(t, s.GetSpanId(), 8)
	require.Equal(t, otlp.Span_SPAN_KIND_SERVER, s.GetKind())
	require.Equal(t, otlp.Status_STATUS_CODE_ERROR, s.GetStatus().GetCode())
	require.Equal(t, uint64(1e9), s.GetStartTimeUnixNano())
	require.Greater(t, s.GetEndTimeUnixNano(), s.GetStartTimeUnixNano())
	require.Equal(t, map[string]any{
		"http.request.method": "GET", "http.route": "/v1/history", "http.response.status_code": 503, "dedup.request_id": "r1",
	}, collector.Values(s.GetAttributes()))
	require.Subset(t, s.Resource, map[string]any{"service.name": "hub", "service.version": "1.2.3", "site": "K\uFFFDln"})
}

func TestBatchSpan(t *testing.T) {
	t.Parallel()
	var c collector.Collector
	export(t, &c, 0, func(h Hooks) {
		h.Batch(batch(5, unsampled, true))
		h.Batch(batch(200, sampled, true))
		h.Batch(batch(1, sampled, false))
	})
	require.Len(t, c.Spans(), 2)
	s, aborted := c.Spans()[0], c.Spans()[1]
	require.Equal(t, otlp.Span_SPAN_KIND_CONSUMER, s.GetKind())
	require.Equal(t, otlp.Status_STATUS_CODE_UNSET, s.GetStatus().GetCode())
	require.Subset(t, collector.Values(s.GetAttributes()), map[string]any{"messaging.batch.message_count": 200, "dedup.records.seen": 200})
	require.Equal(t, "registered", s.GetEvents()[0].GetName())
	require.Equal(t, uint64(2e9), s.GetEvents()[0].GetTimeUnixNano())
	require.Len(t, s.GetLinks(), 128)
	require.Equal(t, parentID, hex.EncodeToString(s.GetLinks()[0].GetSpanId()))
	require.Equal(t, map[string]any{
		"messaging.destination.name": "raw", "messaging.destination.partition.id": "3", "messaging.kafka.offset": 7, "dedup.status": "SEEN",
	}, collector.Values(s.GetLinks()[0].GetAttributes()))

	require.Contains(t, aborted.GetStatus().GetMessage(), "no commit")
	require.NotContains(t, strings.ToLower(aborted.String()), "seen")
}

func TestRetryWithCredentials(t *testing.T) {
	t.Setenv("OTEL_EXPORTER_OTLP_HEADERS", "a=b, Authorization=Basic%20x+y==")
	var c collector.Collector
	var calls atomic.Int32
	export(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if calls.Add(1) == 1 || r.Header.Get("Authorization") != "Basic x+y==" {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		c.ServeHTTP(w, r)
	}), 1, func(h Hooks) { h.Batch(batch(1, "", true)) })
	require.Len(t, c.Spans(), 1)
}

func TestAStalledReceiverBlocksNothingAndIsLoggedOnce(t *testing.T) {
	t.Parallel()
	done := make(chan struct{})
	log := export(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		<-done
		w.WriteHeader(http.StatusNotFound)
	}), 1, func(h Hooks) {
		for range 5000 { // more than the queue holds
			h.Batch(batch(1, "", true))
		}
		close(done)
	})
	require.Equal(t, 1, strings.Count(log, "cannot export traces"), log)
	require.Contains(t, log, "404")
}

func BenchmarkSpans(b *testing.B) {
	discard := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(io.Discard, r.Body) })
	export(b, discard, 0, func(h Hooks) {
		for name, parent := range map[string]string{"sampled": sampled, "unsampled": unsampled} {
			r, report := request(b.Context(), parent), batch(2000, parent, true)
			b.Run("request/"+name, func(b *testing.B) {
				for b.Loop() {
					h.Request(r, "/v1/history", "r1", 200, report.Polled)
				}
			})
			b.Run("batch of 2000/"+name, func(b *testing.B) {
				for b.Loop() {
					h.Batch(report)
				}
			})
		}
	})
}
