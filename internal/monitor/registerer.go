package monitor

import (
	"sync"

	"github.com/prometheus/client_golang/prometheus"
)

// ScopedRegisterer is a registerer whose collectors are taken out again at its end. Clients
// of several sessions register theirs at once.
type ScopedRegisterer struct {
	prometheus.Registerer
	mu  sync.Mutex
	all []prometheus.Collector
}

func (l *ScopedRegisterer) Register(c prometheus.Collector) error {
	if err := l.Registerer.Register(c); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, c)
	return nil
}

func (l *ScopedRegisterer) MustRegister(cs ...prometheus.Collector) {
	l.Registerer.MustRegister(cs...)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, cs...)
}

func (l *ScopedRegisterer) UnregisterAll() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.all {
		l.Unregister(c)
	}
}
