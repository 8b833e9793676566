// Package fair shares a connection pool among tenants.
package fair

import (
	"context"
	"slices"
	"sync"
	"time"
)

// Limiter gives a tenant another slot only while it holds fewer than are free. One
// tenant thus gets at most half of them, and the next at most half of the rest.
type Limiter struct {
	mu      sync.Mutex
	free    int
	held    map[string]int       // slots per tenant
	busy    map[string]time.Time // since when each lock is in use
	waiters []*waiter            // oldest first
}

type waiter struct {
	tenant, lock string
	granted      chan struct{}
}

// NewLimiter returns a Limiter with that many slots.
func NewLimiter(slots int) *Limiter {
	return &Limiter{free: slots, held: map[string]int{}, busy: map[string]time.Time{}}
}

// Acquire waits for a slot. Callers that name the same lock run one at a time, in
// order; "" is no lock.
func (l *Limiter) Acquire(ctx context.Context, tenant, lock string) (release func(), err error) {
	w := &waiter{tenant: tenant, lock: lock, granted: make(chan struct{})}
	l.mu.Lock()
	l.waiters = append(l.waiters, w)
	l.grant()
	l.mu.Unlock()
	select {
	case <-w.granted:
		return func() { l.leave(w) }, nil
	case <-ctx.Done():
		l.leave(w)
		return nil, context.Cause(ctx)
	}
}

// HeldFor returns how long the lock's present holder has had it, or 0.
func (l *Limiter) HeldFor(lock string) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if since, held := l.busy[lock]; held {
		return time.Since(since)
	}
	return 0
}

// leave ends w's wait or frees its slot.
func (l *Limiter) leave(w *waiter) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if i := slices.Index(l.waiters, w); i >= 0 {
		l.waiters = slices.Delete(l.waiters, i, i+1)
		return
	}
	l.free++
	delete(l.busy, w.lock)
	if l.held[w.tenant]--; l.held[w.tenant] == 0 {
		delete(l.held, w.tenant)
	}
	l.grant()
}

func (l *Limiter) grant() {
	for i := l.next(); i >= 0; i = l.next() {
		w := l.waiters[i]
		l.waiters = slices.Delete(l.waiters, i, i+1)
		l.free--
		l.held[w.tenant]++
		if w.lock != "" {
			l.busy[w.lock] = time.Now()
		}
		close(w.granted)
	}
}

// next returns the oldest eligible waiter of the tenants with the fewest slots, or -1.
func (l *Limiter) next() int {
	best, fewest := -1, l.free
	for i := 0; i < len(l.waiters) && fewest > 0; i++ {
		if w := l.waiters[i]; l.held[w.tenant] < fewest && l.busy[w.lock].IsZero() {
			best, fewest = i, l.held[w.tenant]
		}
	}
	return best
}
