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
	tombstoneRetryInterval = time.Second
	tombstoneTimeout       = time.Second
	maxTombstones          = 10_000
)

// graves are tombstones that Redis did not take yet.
type tombstoneQueue struct {
	mu      sync.Mutex
	entries []CacheEntry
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
		return nil, fmt.Errorf("withdrawing: %w: Redis did not respond, and the row may be queued there", ErrUnavailable)
	}
	if err != nil {
		return nil, err
	}
	h.invalidate(ctx, e)
	return e, nil
}

// bury tells Redis that a row was closed.
func (h *HotCaller) invalidate(ctx context.Context, e *Entry) {
	if h.cfg.Tombs == nil {
		return
	}
	f := CacheEntry{
		Scope: e.Scope, Key: e.Key, Origin: e.Origin, PayloadSHA256: e.PayloadSHA256, HashMode: e.HashMode,
		FirstSeenAt: e.FirstSeenAt, ExpiresAt: e.ExpiresAt, RetryCount: e.RetryCount, Closed: true,
	}
	if !h.writeTombstone(ctx, &f) {
		h.queueTombstone(f)
	}
}

// tomb reports whether Redis has taken it, or need not any more.
func (h *HotCaller) writeTombstone(ctx context.Context, f *CacheEntry) bool {
	now := h.clock()
	if now.Postgres.IsZero() {
		// Nothing was answered yet. A clock that is late makes the tombstone live longer.
		now = Clock{Postgres: f.FirstSeenAt, Local: time.Now()}
	}
	_, err := h.cfg.Tombs.Remember(ctx, now, []CacheEntry{*f})
	return err == nil || errors.Is(err, ErrOver)
}

// later keeps a tombstone until Redis has taken it. The oldest goes at the bound.
func (h *HotCaller) queueTombstone(f CacheEntry) {
	g := &h.tombstones
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		g.dropped++
		return
	}
	if len(g.entries) == maxTombstones {
		g.entries = append(g.entries[:0], g.entries[1:]...)
		g.dropped++
	}
	g.entries = append(g.entries, f)
	if !g.working {
		g.working = true
		g.done.Go(h.retryTombstones)
	}
}

// dig works until there is none left.
func (h *HotCaller) retryTombstones() {
	g := &h.tombstones
	for {
		select {
		case <-g.stop:
			return
		case <-time.After(tombstoneRetryInterval):
		}
		for h.retryOldestTombstone() {
			continue
		}
		g.mu.Lock()
		if len(g.entries) == 0 {
			g.working = false
			g.mu.Unlock()
			return
		}
		g.mu.Unlock()
	}
}

// digOne tells Redis of the oldest, and reports whether it was taken.
func (h *HotCaller) retryOldestTombstone() bool {
	g := &h.tombstones
	g.mu.Lock()
	if len(g.entries) == 0 {
		g.mu.Unlock()
		return false
	}
	f := g.entries[0]
	g.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), tombstoneTimeout)
	defer cancel()
	if !h.writeTombstone(ctx, &f) {
		return false
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.entries) > 0 && sameRow(&g.entries[0], &f) && g.entries[0].Key == f.Key {
		g.entries = append(g.entries[:0], g.entries[1:]...)
	}
	return true
}

// Graves is how many tombstones Redis did not take yet: for a metric.
func (h *HotCaller) PendingTombstones() int {
	h.tombstones.mu.Lock()
	defer h.tombstones.mu.Unlock()
	return len(h.tombstones.entries)
}

// GravesDropped is how many tombstones Redis will not be told of: for a metric.
func (h *HotCaller) DroppedTombstones() int64 {
	h.tombstones.mu.Lock()
	defer h.tombstones.mu.Unlock()
	return h.tombstones.dropped
}

// Close tries once more what Redis did not take, at most until ctx ends. The error
// says how many rows were withdrawn whose facts may still be there.
func (h *HotCaller) Close(ctx context.Context) error {
	g := &h.tombstones
	g.mu.Lock()
	if !g.closed {
		g.closed = true
		close(g.stop)
	}
	g.mu.Unlock()
	g.done.Wait()
	for ctx.Err() == nil && h.retryOldestTombstone() {
		continue
	}
	if left := h.PendingTombstones(); left > 0 {
		return fmt.Errorf("writing tombstones of withdrawn rows to Redis: %d are left", left)
	}
	return nil
}
