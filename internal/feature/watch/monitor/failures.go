package monitor

import (
	"sync"
	"time"
)

// forgetFailures is the pause in requests after which nothing is known of an outage.
const forgetFailures = time.Minute

// failures measures an unbroken series of failed requests. Pings miss a server that
// answers but cannot write, as with a full disk.
type failures struct {
	mu          sync.Mutex
	first, last time.Time
}

func (f *failures) record(now time.Time, failed bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case !failed:
		f.first, f.last = time.Time{}, time.Time{}
	case now.Sub(f.last) > forgetFailures:
		f.first, f.last = now, now
	default:
		f.last = now
	}
}

// span ends at the last failure, so that a single one never grows into an outage.
func (f *failures) span(now time.Time) time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	if now.Sub(f.last) > forgetFailures {
		return 0
	}
	return f.last.Sub(f.first)
}
