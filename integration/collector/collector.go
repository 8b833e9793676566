// Package collector receives traces in tests, and decodes them with the official OTLP types.
package collector

import (
	"io"
	"net/http"
	"slices"
	"sync"

	service "go.opentelemetry.io/proto/slim/otlp/collector/trace/v1"
	common "go.opentelemetry.io/proto/slim/otlp/common/v1"
	trace "go.opentelemetry.io/proto/slim/otlp/trace/v1"
	"google.golang.org/protobuf/proto"
)

// Span is a received span with its resource's attributes.
type Span struct {
	*trace.Span
	Resource map[string]any
}

// Collector is an OTLP/HTTP handler.
type Collector struct {
	mu    sync.Mutex
	spans []Span
}

func (c *Collector) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var request service.ExportTraceServiceRequest
	body, err := io.ReadAll(r.Body)
	if err != nil || r.Method != http.MethodPost || r.URL.Path != "/v1/traces" ||
		r.Header.Get("Content-Type") != "application/x-protobuf" || proto.Unmarshal(body, &request) != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, resource := range request.GetResourceSpans() {
		for _, scope := range resource.GetScopeSpans() {
			for _, s := range scope.GetSpans() {
				c.spans = append(c.spans, Span{s, Values(resource.GetResource().GetAttributes())})
			}
		}
	}
}

// Spans returns what has arrived, in order.
func (c *Collector) Spans() []Span {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.spans)
}

// Values returns attributes as strings and ints.
func Values(attributes []*common.KeyValue) map[string]any {
	values := map[string]any{}
	for _, a := range attributes {
		values[a.GetKey()] = a.GetValue().GetStringValue()
		if n, is := a.GetValue().GetValue().(*common.AnyValue_IntValue); is {
			values[a.GetKey()] = int(n.IntValue)
		}
	}
	return values
}
