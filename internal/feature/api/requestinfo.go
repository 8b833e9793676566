package api

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/google/uuid"

	"dedupledger/internal/config/auth"
)

// requestInfo holds what logs and metrics need to know about a request.
type requestInfo struct {
	id          string // X-Request-Id
	traceparent string // W3C Trace Context, or ""
	route       string // "" if no endpoint matched
	client      auth.Client
	refusal     string    // why authentication failed or the role is missing, or ""
	partialRole auth.Role // the route's role, if the user has it for only some of their tenants
	header      http.Header
}

// roleHint tells a user why they cannot act on something that they can see. It is a sentence, or "".
func (x *requestInfo) roleHint() string {
	if x.partialRole == "" {
		return ""
	}
	return " You have the role " + string(x.partialRole) + " for only some of your tenants."
}

type requestInfoKey struct{}

// requestInfoOf returns an empty value outside a request.
func requestInfoOf(ctx context.Context) *requestInfo {
	if x, is := ctx.Value(requestInfoKey{}).(*requestInfo); is {
		return x
	}
	return &requestInfo{}
}

const (
	requestIDHeader   = "X-Request-Id"
	traceparentHeader = "Traceparent"
	maxRequestID      = 128
	responseTimeout   = 5 * time.Minute
)

// withRequestInfo assigns the request ID, echoes the trace header, and records logs and metrics.
// It omits the query and body, which contain keys.
func (s *server) withRequestInfo(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		start := time.Now()
		x := &requestInfo{id: requestID(r), traceparent: traceparent(r), header: r.Header}
		w.Header().Set(requestIDHeader, x.id)
		if x.traceparent != "" {
			w.Header().Set(traceparentHeader, x.traceparent)
		}
		recorder := &statusWriter{ResponseWriter: w}
		ctx := context.WithValue(r.Context(), requestInfoKey{}, x)
		next.ServeHTTP(recorder, r.WithContext(ctx))
		s.observe(ctx, x, Observed{Route: x.route, Method: r.Method, Status: recorder.status, Took: time.Since(start)})
		if s.cfg.Trace != nil {
			s.cfg.Trace(r, x.route, x.id, cmp.Or(recorder.status, http.StatusOK), start)
		}
	})
}

func (s *server) observe(ctx context.Context, x *requestInfo, o Observed) {
	o.Status = cmp.Or(o.Status, http.StatusOK)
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
	details := []any{
		"request_id", x.id, "traceparent", x.traceparent,
		"method", o.Method, "route", x.route, "client", x.client.Name, "status", o.Status, "seconds", o.Took.Seconds(),
	}
	switch {
	case x.refusal != "":
		details = append(details, "cause", x.refusal)
	case o.Status == http.StatusForbidden && x.partialRole != "":
		details = append(details, "cause", "the user has the role "+string(x.partialRole)+" for only some of their tenants")
	case o.Status == http.StatusForbidden && x.client.Name != "":
		details = append(details, "cause", "the request needs a tenant or role that the tokens file does not give")
	}
	s.log.Log(ctx, level, "Handled a request", details...)
}

// requestID returns the caller's ID if it is safe to log and echo, or else a new one.
func requestID(r *http.Request) string {
	id := r.Header.Get(requestIDHeader)
	if id == "" || len(id) > maxRequestID || strings.ContainsFunc(id, func(c rune) bool { return c <= ' ' || c > '~' }) {
		return uuid.NewString()
	}
	return id
}

// traceparent returns the W3C Trace Context header if it is well formed.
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

// statusWriter records the response status.
type statusWriter struct {
	http.ResponseWriter
	status int
}

func (w *statusWriter) WriteHeader(status int) {
	if w.status == 0 {
		w.status = status
		// A client that never reads would keep its share of the body budget.
		_ = http.NewResponseController(w.ResponseWriter).SetWriteDeadline(time.Now().Add(responseTimeout))
	}
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap lets http.ResponseController reach the connection, for read deadlines.
func (w *statusWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
