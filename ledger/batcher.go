package ledger

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

// Defaults of BatcherConfig.
const (
	defaultWaiting      = 10_000
	defaultBatchTimeout = 2 * time.Second
)

// BatcherConfig configures a Batcher.
type BatcherConfig struct {
	Next Caller
	// Waiting limits the queue per ledger scope; 0 means 10,000. Further requests get ErrUnavailable.
	Waiting int
	// Timeout limits one batch; 0 means 2 s. A batch also ends at its callers' latest deadline,
	// but one cancellation does not fail the others.
	Timeout time.Duration
}

// Batcher combines requests that arrive while their ledger scope has a registration in
// flight. The scope lock serializes writers anyway, and a batch costs little more than one
// request. An idle scope adds no delay.
type Batcher struct {
	cfg BatcherConfig

	mu     sync.Mutex
	scopes map[string][]*waiting // queue of each busy scope
}

// waiting holds one caller's requests.
type waiting struct {
	requests []Request
	deadline time.Time     // zero: none
	done     chan struct{} // closed when answer or err is there
	answer   *Response
	err      error
}

// NewBatcher returns a Batcher. It needs no closing.
func NewBatcher(cfg BatcherConfig) *Batcher {
	if cfg.Waiting <= 0 {
		cfg.Waiting = defaultWaiting
	}
	if cfg.Timeout <= 0 {
		cfg.Timeout = defaultBatchTimeout
	}
	return &Batcher{cfg: cfg, scopes: map[string][]*waiting{}}
}

// RegisterRequests implements Caller. Requests that span scopes bypass batching. If ctx ends first,
// the outcome is unknown.
func (g *Batcher) RegisterRequests(ctx context.Context, requests []Request) (*Response, error) {
	scope, one := oneScope(requests)
	if !one || requests[0].LockWait > 0 {
		return g.cfg.Next.RegisterRequests(ctx, requests)
	}
	w := &waiting{requests: requests, done: make(chan struct{})}
	w.deadline, _ = ctx.Deadline()
	if err := g.enter(ctx, scope, w); err != nil {
		return nil, err
	}
	select {
	case <-w.done:
		return w.answer, w.err
	case <-ctx.Done():
		if g.leave(scope, w) {
			return nil, fmt.Errorf("registering requests: %w: %w: %w", ErrUnavailable, ErrNotWritten, context.Cause(ctx))
		}
		return nil, fmt.Errorf("registering requests: %w: %w", ErrUnavailable, context.Cause(ctx))
	}
}

// oneScope returns the ledger scope that all requests share, if any.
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

// enter starts a worker for an idle scope, or joins its queue.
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
		return fmt.Errorf("registering requests: %w: %w: %d requests are already queued for this scope", ErrUnavailable, ErrNotWritten, len(queue))
	}
	g.scopes[scope] = append(queue, w)
	return nil
}

// leave removes requests that have not been sent.
func (g *Batcher) leave(scope string, w *waiting) (unsent bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	queue := g.scopes[scope]
	for i := range queue {
		if queue[i] == w {
			g.scopes[scope] = append(queue[:i:i], queue[i+1:]...)
			return true
		}
	}
	return false
}

// work registers batches until the queue is empty.
func (g *Batcher) work(ctx context.Context, scope string, batch []*waiting) {
	for len(batch) > 0 {
		g.register(ctx, batch)
		batch = g.next(scope)
	}
}

// next dequeues one statement's requests, or marks the scope idle.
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

// register sends a batch. After a data error it retries each caller alone, so only the offender fails.
func (g *Batcher) register(ctx context.Context, batch []*waiting) {
	var requests []Request
	for _, w := range batch {
		requests = append(requests, w.requests...)
	}
	answer, err := g.forward(ctx, g.timeout(batch), requests)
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
			w.answer = &Response{Now: answer.Now, Results: answer.Results[at : at+n : at+n]}
			at += n
		}
		close(w.done)
	}
}

// timeout is how long some caller still waits for the batch.
func (g *Batcher) timeout(batch []*waiting) (longest time.Duration) {
	for _, w := range batch {
		if w.deadline.IsZero() {
			return g.cfg.Timeout
		}
		longest = max(longest, time.Until(w.deadline))
	}
	return min(longest, g.cfg.Timeout)
}

func (g *Batcher) forward(ctx context.Context, timeout time.Duration, requests []Request) (*Response, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, timeout, fmt.Errorf("no answer within %s", g.cfg.Timeout))
	defer cancel()
	answer, err := g.cfg.Next.RegisterRequests(ctx, requests)
	switch {
	case err != nil:
		return nil, err
	case len(answer.Results) != len(requests):
		return nil, fmt.Errorf("registering %d requests: %w: got %d results", len(requests), ErrUnavailable, len(answer.Results))
	}
	return answer, nil
}

// Waiting returns the number of callers queued for a ledger scope.
func (g *Batcher) Waiting(scope string) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.scopes[scope])
}
