package monitor

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/internal/core/acl"
)

// MissingACLs reports missing Kafka ACLs. It stops nothing: work that needs an
// ACL waits by itself.
type MissingACLs struct {
	Check    func(context.Context) error // returns an *acl.MissingError if any are missing
	Report   func(why string)            // receives "" if none are
	Interval time.Duration
	Rest     time.Duration // least time between checks while nothing is missing
	Log      *slog.Logger

	count  prometheus.Gauge
	logged string
	next   time.Time // no check before
}

// Init registers the metric and records the result of the startup check.
func (m *MissingACLs) Init(reg prometheus.Registerer, result error) {
	m.count = prometheus.NewGauge(prometheus.GaugeOpts{Name: "dedup_missing_rights", Help: "Kafka ACLs that the filter needs and lacks."})
	reg.MustRegister(m.count)
	m.record(result)
}

// Run polls until ctx ends. Call Init first.
func (m *MissingACLs) Run(ctx context.Context) {
	poll(ctx, m.Interval, func() {
		if !time.Now().Before(m.next) {
			m.record(m.Check(ctx))
		}
	})
}

func (m *MissingACLs) record(result error) {
	n, why := 0, ""
	if missing, ok := errors.AsType[*acl.MissingError](result); ok {
		n, why = len(missing.Rights), missing.Error()
	} else if result != nil {
		m.Log.Debug("cannot check Kafka ACLs", "error", result)
		return
	}
	if n == 0 {
		m.next = time.Now().Add(m.Rest)
	}
	m.count.Set(float64(n))
	m.Report(why)
	switch why {
	case m.logged:
	case "":
		m.Log.Info("all required Kafka ACLs are granted again")
	default:
		m.Log.Warn("Kafka ACLs are missing; affected partitions are paused", "why", why)
	}
	m.logged = why
}
