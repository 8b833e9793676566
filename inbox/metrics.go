package inbox

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"
)

type metrics struct {
	messages                       *prometheus.CounterVec
	handlerFailures, storeFailures prometheus.Counter
	seconds                        prometheus.Histogram
}

func newMetrics(r prometheus.Registerer, consumer string) (*metrics, error) {
	failures := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "dedup_inbox_failures_total", Help: "Failed attempts."}, []string{"cause"})
	m := &metrics{
		messages:        prometheus.NewCounterVec(prometheus.CounterOpts{Name: "dedup_inbox_messages_total", Help: "Records by result."}, []string{"result"}),
		seconds:         prometheus.NewHistogram(prometheus.HistogramOpts{Name: "dedup_inbox_attempt_seconds", Help: "Duration of an attempt."}),
		handlerFailures: failures.WithLabelValues("handler"),
		storeFailures:   failures.WithLabelValues("store"),
	}
	for _, label := range []result{resultHandled, resultDuplicate, resultDead} {
		m.messages.WithLabelValues(string(label)) // increase() needs the initial zero
	}
	if r == nil {
		return m, nil
	}
	r = prometheus.WrapRegistererWith(prometheus.Labels{"consumer": consumer}, r)
	return m, errors.Join(r.Register(m.messages), r.Register(failures), r.Register(m.seconds))
}

func (m *metrics) count(r result) result {
	m.messages.WithLabelValues(string(r)).Inc()
	return r
}
