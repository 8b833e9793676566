package health

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"

	"dedupledger/internal/feature/api"
)

// Drain is middleware that answers 503 while the API is unavailable and lets in-flight
// requests finish at shutdown.
type Drain struct {
	mu       sync.Mutex
	handler  http.Handler // nil during startup
	why      string       // if set, requests are rejected
	stopped  bool
	inFlight int
	closing  atomic.Bool
	idle     chan struct{} // closed once stopped with no request in flight
}

// NewDrain returns a Drain that rejects requests until Open.
func NewDrain() *Drain { return &Drain{idle: make(chan struct{})} }

// Open starts passing requests to h.
func (f *Drain) Open(h http.Handler) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.handler = h
}

// Reject fails new requests with the given reason; "" accepts them again.
func (f *Drain) Reject(why string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.why = why
}

// CloseConnections ends each connection after its next response, so that clients reconnect
// to another process. Closing an idle one instead could cross a request on its way.
func (f *Drain) CloseConnections() { f.closing.Store(true) }

// Stop rejects new requests and waits for those in flight, until ctx ends.
func (f *Drain) Stop(ctx context.Context) error {
	f.mu.Lock()
	f.stopped = true
	inFlight := f.inFlight
	if inFlight == 0 {
		close(f.idle)
	}
	f.mu.Unlock()
	select {
	case <-f.idle:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("waiting for %d requests: %w", inFlight, context.Cause(ctx))
	}
}

// ServeHTTP implements http.Handler.
func (f *Drain) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h, why := f.enter()
	if h == nil || f.closing.Load() {
		w.Header().Set("Connection", "close") // the next request may reach another process
	}
	if h == nil {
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
		return nil, "This process is starting or waiting for an operator; /readyz and its log say which."
	}
	f.inFlight++
	return f.handler, ""
}

func (f *Drain) leave() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.inFlight--; f.stopped && f.inFlight == 0 {
		close(f.idle)
	}
}
