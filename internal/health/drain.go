package health

import (
	"context"
	"fmt"
	"net/http"
	"sync"

	"dedupledger/internal/api"
)

// Drain stands before the API: it turns requests away while the API cannot be asked,
// and lets those in hand end before what they need is closed.
type Drain struct {
	mu      sync.Mutex
	handler http.Handler // nil: it is starting
	why     string       // it may not be asked now
	stopped bool
	inside  int
	idle    chan struct{} // closed when it is stopped and nobody is inside
}

func NewDrain() *Drain { return &Drain{idle: make(chan struct{})} }

// Open hands over to the API.
func (f *Drain) Open(h http.Handler) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.handler = h
}

// Reject turns requests away, with why; "" lets them in again.
func (f *Drain) Reject(why string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.why = why
}

// Stop turns requests away for good and waits for those in hand, until ctx ends.
func (f *Drain) Stop(ctx context.Context) error {
	f.mu.Lock()
	f.stopped = true
	inside := f.inside
	if inside == 0 {
		close(f.idle)
	}
	f.mu.Unlock()
	select {
	case <-f.idle:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("waiting for %d requests: %w", inside, context.Cause(ctx))
	}
}

// ServeHTTP is http.Handler.
func (f *Drain) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h, why := f.enter()
	if h == nil {
		w.Header().Set("Connection", "close") // the next try may find another process
		h = api.Starting(why)
	} else {
		defer f.leave()
	}
	h.ServeHTTP(w, r)
}

func (f *Drain) enter() (h http.Handler, why string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case f.stopped:
		return nil, "This process is stopping."
	case f.why != "":
		return nil, f.why
	case f.handler == nil:
		return nil, "This process is starting; /readyz tells what it waits for."
	}
	f.inside++
	return f.handler, ""
}

func (f *Drain) leave() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.inside--; f.stopped && f.inside == 0 {
		close(f.idle)
	}
}
