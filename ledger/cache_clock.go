package ledger

import "time"

// SetClock records a fresh reading of PostgreSQL's clock. The cache is unused until the
// first reading; every PostgreSQL response supplies another.
func (h *HotCaller) SetClock(now Clock) {
	back := time.Now()
	h.mu.Lock()
	defer h.mu.Unlock()
	if !now.Postgres.IsZero() && !now.Local.Before(h.now.Local) {
		h.now, h.back = now, back
	}
}

// clock returns the latest reading, from a request or a duplicate flush.
func (h *HotCaller) clock() Clock {
	h.mu.Lock()
	now := h.now
	h.mu.Unlock()
	if h.cfg.Duplicates == nil {
		return now
	}
	if flushed := h.cfg.Duplicates.clock(); flushed.Local.After(now.Local) {
		return flushed
	}
	return now
}

// earliest returns a lower bound of PostgreSQL's clock, so rows are never dated in the
// future. It is zero before the first reading.
func (h *HotCaller) earliest() time.Time {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.now.Postgres.IsZero() {
		return time.Time{}
	}
	return h.now.Postgres.Add(time.Since(h.back)).Truncate(time.Microsecond)
}
