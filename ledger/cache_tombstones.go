package ledger

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
)

// The bounds of tombstones that Redis did not take yet.
const (
	graveEvery   = time.Second
	graveTimeout = time.Second
	maxGraves    = 10_000
)

// graves are tombstones that Redis did not take yet.
type graves struct {
	mu      sync.Mutex
	facts   []Fact
	working bool
	closed  bool
	dropped int64
	stop    chan struct{}
	done    sync.WaitGroup
}

// Withdraw closes the row as Withdrawer, and leaves its tombstone in Redis before it
// answers, so that no caller is SEEN by its fact behind it. A Redis that does not take
// it gets it again every second: a fact that another process can read meanwhile is
// stale by that (D16).
func (h *HotCaller) Withdraw(ctx context.Context, w Withdrawal) (*Entry, error) {
	blind := false
	if h.cfg.Drain != nil && w.Claimed {
		var err error
		if blind, err = h.drainKey(ctx, w.Key); err != nil {
			return nil, err
		}
	}
	if h.cfg.Repeats != nil {
		_ = h.cfg.Repeats.Before(ctx, []Key{w.Key}) // counted while the row is open; else in the accounts alone
	}
	e, err := h.cfg.Withdraw.Withdraw(ctx, w)
	if blind && errors.Is(err, ErrNotFound) {
		return nil, fmt.Errorf("withdrawing: %w from Redis, where the row may be queued", ErrUnavailable)
	}
	if err != nil {
		return nil, err
	}
	h.bury(ctx, e)
	return e, nil
}

// bury tells Redis that a row was closed.
func (h *HotCaller) bury(ctx context.Context, e *Entry) {
	if h.cfg.Tombs == nil {
		return
	}
	f := Fact{
		Scope: e.Scope, Key: e.Key, Origin: e.Origin, PayloadSHA256: e.PayloadSHA256, HashMode: e.HashMode,
		FirstSeenAt: e.FirstSeenAt, ExpiresAt: e.ExpiresAt, RetryCount: e.RetryCount, Closed: true,
	}
	if !h.tomb(ctx, &f) {
		h.later(f)
	}
}

// tomb reports whether Redis has taken it, or need not any more.
func (h *HotCaller) tomb(ctx context.Context, f *Fact) bool {
	now := h.clock()
	if now.Postgres.IsZero() {
		// Nothing was answered yet. A clock that is late makes the tombstone live longer.
		now = Clock{Postgres: f.FirstSeenAt, Local: time.Now()}
	}
	_, err := h.cfg.Tombs.Remember(ctx, now, []Fact{*f})
	return err == nil || errors.Is(err, ErrOver)
}

// later keeps a tombstone until Redis has taken it. The oldest goes at the bound.
func (h *HotCaller) later(f Fact) {
	g := &h.graves
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		g.dropped++
		return
	}
	if len(g.facts) == maxGraves {
		g.facts = append(g.facts[:0], g.facts[1:]...)
		g.dropped++
	}
	g.facts = append(g.facts, f)
	if !g.working {
		g.working = true
		g.done.Go(h.dig)
	}
}

// dig works until there is none left.
func (h *HotCaller) dig() {
	g := &h.graves
	for {
		select {
		case <-g.stop:
			return
		case <-time.After(graveEvery):
		}
		for h.digOne() {
			continue
		}
		g.mu.Lock()
		if len(g.facts) == 0 {
			g.working = false
			g.mu.Unlock()
			return
		}
		g.mu.Unlock()
	}
}

// digOne tells Redis of the oldest, and reports whether it was taken.
func (h *HotCaller) digOne() bool {
	g := &h.graves
	g.mu.Lock()
	if len(g.facts) == 0 {
		g.mu.Unlock()
		return false
	}
	f := g.facts[0]
	g.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), graveTimeout)
	defer cancel()
	if !h.tomb(ctx, &f) {
		return false
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.facts) > 0 && sameRow(&g.facts[0], &f) && g.facts[0].Key == f.Key {
		g.facts = append(g.facts[:0], g.facts[1:]...)
	}
	return true
}

// Graves is how many tombstones Redis did not take yet: for a metric.
func (h *HotCaller) Graves() int {
	h.graves.mu.Lock()
	defer h.graves.mu.Unlock()
	return len(h.graves.facts)
}

// GravesDropped is how many tombstones Redis will not be told of: for a metric.
func (h *HotCaller) GravesDropped() int64 {
	h.graves.mu.Lock()
	defer h.graves.mu.Unlock()
	return h.graves.dropped
}

// Close tries once more what Redis did not take, at most until ctx ends. The error
// says how many rows were withdrawn whose facts may still be there.
func (h *HotCaller) Close(ctx context.Context) error {
	g := &h.graves
	g.mu.Lock()
	if !g.closed {
		g.closed = true
		close(g.stop)
	}
	g.mu.Unlock()
	g.done.Wait()
	for ctx.Err() == nil && h.digOne() {
		continue
	}
	if left := h.Graves(); left > 0 {
		return fmt.Errorf("telling Redis of withdrawn rows: %d are left", left)
	}
	return nil
}
