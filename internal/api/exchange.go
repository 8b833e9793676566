package api

import (
	"context"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/google/uuid"

	"dedupledger/internal/api/auth"
)

// exchange is one request and its answer, as log and metrics see it.
type exchange struct {
	id          string // X-Request-Id
	traceparent string // W3C Trace Context, or ""
	route       string // of the endpoint, "" where none answered
	client      auth.Client
	header      http.Header // of the request
}

type exchangeKey struct{}

// exchangeOf is the exchange in hand; outside of one it is an empty one.
func exchangeOf(ctx context.Context) *exchange {
	if x, is := ctx.Value(exchangeKey{}).(*exchange); is {
		return x
	}
	return &exchange{}
}

const (
	requestIDHeader   = "X-Request-Id"
	traceparentHeader = "Traceparent"
	maxRequestID      = 128
)

// exchanged numbers each request, answers with its number and trace, and tells log and
// metrics. What a request asks is not told: keys are logged at debug only.
func (s *server) exchanged(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		start := time.Now()
		x := &exchange{id: requestID(r), traceparent: traceparent(r), header: r.Header}
		w.Header().Set(requestIDHeader, x.id)
		if x.traceparent != "" {
			w.Header().Set(traceparentHeader, x.traceparent)
		}
		counted := &countedWriter{ResponseWriter: w}
		ctx := context.WithValue(r.Context(), exchangeKey{}, x)
		next.ServeHTTP(counted, r.WithContext(ctx))
		s.observed(ctx, x, Observed{Route: x.route, Method: r.Method, Status: counted.status, Took: time.Since(start)})
	})
}

func (s *server) observed(ctx context.Context, x *exchange, o Observed) {
	if o.Status == 0 {
		o.Status = http.StatusOK
	}
	if x.route != "" {
		s.cfg.Observe(o)
	}
	level := slog.LevelDebug
	switch {
	case o.Status >= http.StatusInternalServerError:
		level = slog.LevelWarn
	case o.Status >= http.StatusBadRequest:
		level = slog.LevelInfo
	}
	if !s.log.Enabled(ctx, level) {
		return
	}
	s.log.Log(ctx, level, "Answered a request", "request_id", x.id, "traceparent", x.traceparent,
		"method", o.Method, "route", x.route, "client", x.client.Name, "status", o.Status, "seconds", o.Took.Seconds())
}

// requestID is the caller's, if it can be logged and sent back, or a new one.
func requestID(r *http.Request) string {
	id := r.Header.Get(requestIDHeader)
	if id == "" || len(id) > maxRequestID || strings.ContainsFunc(id, func(c rune) bool { return c <= ' ' || c > '~' }) {
		return uuid.NewString()
	}
	return id
}

// traceparent is the header of W3C Trace Context, if it has its form:
// version-trace id-parent id-flags, in hex.
func traceparent(r *http.Request) string {
	text := r.Header.Get(traceparentHeader)
	parts := strings.Split(text, "-")
	if len(text) > maxRequestID || len(parts) < 4 || len(parts[0]) != 2 || len(parts[1]) != 32 || len(parts[2]) != 16 || len(parts[3]) != 2 {
		return ""
	}
	if strings.Trim(text, "0123456789abcdef-") != "" {
		return ""
	}
	return text
}

// countedWriter remembers the status.
type countedWriter struct {
	http.ResponseWriter
	status int
}

func (w *countedWriter) WriteHeader(status int) {
	if w.status == 0 {
		w.status = status
	}
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap lets http.ResponseController reach the connection, for read deadlines.
func (w *countedWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
