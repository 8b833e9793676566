package ledger

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

// The bounds of a Gatherer where its configuration names none.
const (
	defaultWaiting      = 10_000
	defaultBatchTimeout = 2 * time.Second
)

// GatherConfig is what a Gatherer is made of.
type BatcherConfig struct {
	Next Caller
	// Waiting is how many calls of one ledger scope may wait; 0 means 10,000. One
	// above it is refused with ErrUnavailable.
	Waiting int
	// Timeout is how long one registration of gathered calls may take; 0 means 2 s.
	// It is not that of a caller: one who gives up takes nothing from the others.
	Timeout time.Duration
}

// Gatherer registers calls together that come while a registration of their ledger
// scope is in flight: there is one writer per scope anyway (its lock), and a
// statement of many costs little more than one of a single call. There is no timer:
// a call of an idle scope waits for nothing.
type Batcher struct {
	cfg BatcherConfig

	mu     sync.Mutex
	scopes map[string][]*waiting // of a scope in flight: who comes next, in order
}

// waiting are the calls of one caller.
type waiting struct {
	requests []Request
	done     chan struct{} // closed when answer or err is there
	answer   *Response
	err      error
}

// NewGatherer makes one; it has nothing to close.
func NewBatcher(cfg BatcherConfig) *Batcher {
	if cfg.Waiting <= 0 {
		cfg.Waiting = defaultWaiting
	}
	if cfg.Timeout <= 0 {
		cfg.Timeout = defaultBatchTimeout
	}
	return &Batcher{cfg: cfg, scopes: map[string][]*waiting{}}
}

// Call answers when the registration that took the calls has ended, or ctx. Calls
// of several ledger scopes are a batch already and go by themselves. Whether calls
// were registered whose ctx ended is unknown, as with ErrUnavailable.
func (g *Batcher) Call(ctx context.Context, requests []Request) (*Response, error) {
	scope, one := oneScope(requests)
	if !one {
		return g.cfg.Next.Call(ctx, requests)
	}
	w := &waiting{requests: requests, done: make(chan struct{})}
	if err := g.enter(ctx, scope, w); err != nil {
		return nil, err
	}
	select {
	case <-w.done:
		return w.answer, w.err
	case <-ctx.Done():
		g.leave(scope, w)
		return nil, fmt.Errorf("registering requests: %w: %w", ErrUnavailable, context.Cause(ctx))
	}
}

// oneScope is the ledger scope of calls that have one in common.
func oneScope(requests []Request) (scope string, one bool) {
	for i := range requests {
		keys := requests[i].Keys
		if len(keys) == 0 || i > 0 && keys[0].Scope != scope {
			return "", false
		}
		scope = keys[0].Scope
	}
	return scope, len(requests) > 0
}

// enter starts the scope's registrations, or waits behind the one in flight.
func (g *Batcher) enter(ctx context.Context, scope string, w *waiting) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	queue, busy := g.scopes[scope]
	if !busy {
		g.scopes[scope] = nil
		go g.work(context.WithoutCancel(ctx), scope, []*waiting{w})
		return nil
	}
	if len(queue) >= g.cfg.Waiting {
		return fmt.Errorf("registering requests: %w: %d requests are already queued for this scope", ErrUnavailable, len(queue))
	}
	g.scopes[scope] = append(queue, w)
	return nil
}

// leave takes calls back that were not sent yet.
func (g *Batcher) leave(scope string, w *waiting) {
	g.mu.Lock()
	defer g.mu.Unlock()
	queue := g.scopes[scope]
	for i := range queue {
		if queue[i] == w {
			g.scopes[scope] = append(queue[:i:i], queue[i+1:]...)
			return
		}
	}
}

// work registers until nobody waits.
func (g *Batcher) work(ctx context.Context, scope string, batch []*waiting) {
	for len(batch) > 0 {
		g.register(ctx, batch)
		batch = g.next(scope)
	}
}

// next are those who waited, as many as fit into one statement; without any the
// scope is idle again.
func (g *Batcher) next(scope string) (batch []*waiting) {
	g.mu.Lock()
	defer g.mu.Unlock()
	queue, n := g.scopes[scope], 0
	for i, w := range queue {
		if n += len(w.requests); i > 0 && n > MaxChunk {
			break
		}
		batch = append(batch, w)
	}
	if len(batch) == 0 {
		delete(g.scopes, scope)
		return nil
	}
	g.scopes[scope] = append([]*waiting(nil), queue[len(batch):]...)
	return batch
}

// register asks once for all. Data that the tables refuse is one caller's: then each
// is asked for by itself.
func (g *Batcher) register(ctx context.Context, batch []*waiting) {
	var requests []Request
	for _, w := range batch {
		requests = append(requests, w.requests...)
	}
	answer, err := g.forward(ctx, requests)
	if errors.Is(err, ErrRejected) && len(batch) > 1 {
		for _, w := range batch {
			g.register(ctx, []*waiting{w})
		}
		return
	}
	at := 0
	for _, w := range batch {
		if err != nil {
			w.err = err
		} else {
			n := len(w.requests)
			w.answer = &Response{Now: answer.Now, Called: answer.Called[at : at+n : at+n]}
			at += n
		}
		close(w.done)
	}
}

func (g *Batcher) forward(ctx context.Context, requests []Request) (*Response, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, g.cfg.Timeout, fmt.Errorf("no answer within %s", g.cfg.Timeout))
	defer cancel()
	answer, err := g.cfg.Next.Call(ctx, requests)
	switch {
	case err != nil:
		return nil, err
	case len(answer.Called) != len(requests):
		return nil, fmt.Errorf("registering %d requests: %w: got %d results", len(requests), ErrUnavailable, len(answer.Called))
	}
	return answer, nil
}

// Waiting is how many callers wait for a ledger scope: for a metric, and tests.
func (g *Batcher) Waiting(scope string) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.scopes[scope])
}
