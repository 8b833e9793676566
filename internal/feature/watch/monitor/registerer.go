package monitor

import (
	"sync"

	"github.com/prometheus/client_golang/prometheus"
)

// ScopedRegisterer remembers its collectors, so that a restarted processor can
// register the same names. It is safe for concurrent use.
type ScopedRegisterer struct {
	prometheus.Registerer
	mu  sync.Mutex
	all []prometheus.Collector
}

// Register implements prometheus.Registerer.
func (l *ScopedRegisterer) Register(c prometheus.Collector) error {
	if err := l.Registerer.Register(c); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, c)
	return nil
}

// MustRegister implements prometheus.Registerer.
func (l *ScopedRegisterer) MustRegister(cs ...prometheus.Collector) {
	l.Registerer.MustRegister(cs...)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, cs...)
}

// UnregisterAll removes every collector registered through l.
func (l *ScopedRegisterer) UnregisterAll() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.all {
		l.Unregister(c)
	}
}
