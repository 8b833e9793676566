package processor

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
)

// Service names in outage log lines and for Config.OutageLogged.
const (
	serviceKafka    = "kafka"
	servicePostgres = "postgres"
)

// outageLog logs one warning a minute per unavailable service for all sessions.
type outageLog struct {
	log             *slog.Logger
	loggedElsewhere func(service string) bool // may be nil

	mu   sync.Mutex
	last map[string]time.Time // by service
}

func (o *outageLog) report(ctx context.Context, service string, err error) {
	alreadyLogged := o.loggedElsewhere != nil && o.loggedElsewhere(service)
	if alreadyLogged || !o.due(service) {
		return
	}
	what := "a Kafka broker is unreachable; the filter keeps retrying."
	if service == servicePostgres {
		what = "PostgreSQL is unavailable; the filter is paused."
	}
	o.log.WarnContext(ctx, what+" No Kafka data is at risk while the raw topics retain it", "service", service, "error", err)
}

func (o *outageLog) due(service string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if time.Since(o.last[service]) < time.Minute {
		return false
	}
	o.last[service] = time.Now()
	return true
}

// outageHandler demotes lines caused by an outage to DEBUG and reports the outage
// instead. As a handler it covers franz-go's lines as well as the processor's.
type outageHandler struct {
	slog.Handler
	outages *outageLog
}

func summarizeOutages(log *slog.Logger, loggedElsewhere func(service string) bool) *slog.Logger {
	outages := &outageLog{log: log.With("component", "filter"), loggedElsewhere: loggedElsewhere, last: map[string]time.Time{}}
	return slog.New(outageHandler{log.Handler(), outages})
}

// Handle implements slog.Handler.
func (h outageHandler) Handle(ctx context.Context, r slog.Record) error {
	if r.Level < slog.LevelWarn {
		return h.Handler.Handle(ctx, r)
	}
	for attr := range r.Attrs {
		err, _ := attr.Value.Any().(error)
		if service := unavailableService(err); service != "" {
			h.outages.report(ctx, service, err)
			r.Level = slog.LevelDebug
			break
		}
	}
	if !h.Enabled(ctx, r.Level) {
		return nil
	}
	return h.Handler.Handle(ctx, r)
}

// WithAttrs implements slog.Handler.
func (h outageHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return outageHandler{h.Handler.WithAttrs(attrs), h.outages}
}

// WithGroup implements slog.Handler.
func (h outageHandler) WithGroup(name string) slog.Handler {
	return outageHandler{h.Handler.WithGroup(name), h.outages}
}

// unavailableService returns the service that err shows to be down, or "". The
// ledger wraps its network errors in ErrUnavailable, so any other is Kafka's.
func unavailableService(err error) string {
	switch {
	case err == nil, errors.Is(err, context.Canceled):
		return ""
	case errors.Is(err, ledger.ErrUnavailable):
		return servicePostgres
	case errors.As(err, new(net.Error)), kgo.IsRetryableBrokerErr(err),
		errors.Is(err, kerr.CoordinatorNotAvailable), errors.Is(err, kerr.LeaderNotAvailable):
		return serviceKafka
	}
	return ""
}

// kafkaLog hides franz-go's INFO lines unless the level is DEBUG. They cover every
// metadata update and transaction: dozens a second under load.
type kafkaLog struct{ kgo.Logger }

// Level implements kgo.Logger.
func (l kafkaLog) Level() kgo.LogLevel {
	if level := l.Logger.Level(); level != kgo.LogLevelInfo {
		return level
	}
	return kgo.LogLevelWarn
}
