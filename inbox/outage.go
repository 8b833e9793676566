package inbox

import (
	"sync"
	"time"
)

// outage tells a record that fails alone from a time when everything fails.
//
// A record fails alone once a handler has succeeded that started after the record's first
// failure. One that started earlier proves nothing: it may have made its call just before
// the service went down.
//
// While nothing succeeds, a record is retried for the patience. Once that has run out, the
// records that follow get only their attempts, until one succeeds or there is a pause.
type outage struct {
	patience, pause time.Duration

	mu        sync.Mutex
	started   int64     // the number of attempts, which orders them
	succeeded int64     // the latest attempt that succeeded
	failing   int       // the records that began to fail since the last success
	gaveUp    time.Time // on the latest of them
}

// attemptStart is what was known when an attempt started.
type attemptStart struct {
	number, succeeded int64
	at                time.Time
}

// failures counts one record's failures against a limit.
type failures struct {
	limit, all, alone int
	patientUntil      time.Time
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
	o.failing, o.gaveUp = 0, time.Time{}
}

// fail adds a failure to f, and reports whether to give up on the record.
func (o *outage) fail(a attemptStart, f *failures) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if f.all++; f.all == 1 {
		o.failing++
		f.startedByFirst = o.started
		if a.at.Sub(o.gaveUp) > o.pause {
			f.patientUntil = a.at.Add(o.patience)
		}
	} else if a.succeeded > f.startedByFirst {
		f.alone++
		return f.alone+1 >= f.limit // the first failure counts too
	}
	if f.all < f.limit || a.at.Before(f.patientUntil) {
		return false
	}
	o.gaveUp = time.Now()
	return true
}

// widespread reports whether several records have failed since the last success.
func (o *outage) widespread() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.failing >= 8
}
