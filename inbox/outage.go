package inbox

import (
	"sync"
	"time"
)

const (
	maxPatience = 24 * time.Hour
	maxFailing  = 64 // more cannot lengthen the patience
)

// outage tells a record that fails alone from a time when everything fails.
//
// A record fails alone once a handler has succeeded that started after the record's first
// failure. One that started earlier proves nothing: it may have made its call just before
// the service went down.
type outage struct {
	patience time.Duration

	mu        sync.Mutex
	started   int64               // the number of attempts, which orders them
	succeeded int64               // the latest attempt that succeeded
	failing   map[string]struct{} // the IDs that failed since the last success
}

// attemptStart is what was known when an attempt started.
type attemptStart struct {
	number, succeeded int64
	at                time.Time
}

// failures counts one record's failures against a limit.
type failures struct {
	limit, all, alone int
	first             time.Time
	startedByFirst    int64
}

func (o *outage) start() attemptStart {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.started++
	return attemptStart{number: o.started, succeeded: o.succeeded, at: time.Now()}
}

func (o *outage) succeed(a attemptStart) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.succeeded = max(o.succeeded, a.number)
	clear(o.failing)
}

// fail adds a failure to f, and reports whether to give up on the record.
func (o *outage) fail(id string, a attemptStart, f *failures) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.failing) < maxFailing {
		o.failing[id] = struct{}{}
	}
	if f.all++; f.all == 1 {
		f.first, f.startedByFirst = a.at, o.started
	} else if a.succeeded > f.startedByFirst {
		f.alone++
		return f.alone+1 >= f.limit // the first failure counts too
	}
	patience := o.patience
	for range len(o.failing) - 1 {
		if patience < maxPatience {
			patience = min(4*patience, maxPatience)
		}
	}
	return f.all >= f.limit && a.at.Sub(f.first) >= patience
}

// widespread reports whether several records have failed since the last success.
func (o *outage) widespread() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.failing) >= 8
}
