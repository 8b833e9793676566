package ledger

import "time"

// SetClock tells of a reading of PostgreSQL's clock that has just come back. Without one
// Redis answers nobody; each answer to a call is one too.
func (h *HotCaller) SetClock(now Clock) {
	back := time.Now()
	h.mu.Lock()
	defer h.mu.Unlock()
	if !now.Postgres.IsZero() && !now.Local.Before(h.now.Local) {
		h.now, h.back = now, back
	}
}

// clock is that of the latest answer of PostgreSQL, to a call or to a flush of repeats.
func (h *HotCaller) clock() Clock {
	h.mu.Lock()
	now := h.now
	h.mu.Unlock()
	if h.cfg.Repeats == nil {
		return now
	}
	if flushed := h.cfg.Repeats.clock(); flushed.Local.After(now.Local) {
		return flushed
	}
	return now
}

// earliest is a time that PostgreSQL's clock has passed, so that a row which is dated by
// it does not lie in the future when it arrives. Zero before the first reading.
func (h *HotCaller) earliest() time.Time {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.now.Postgres.IsZero() {
		return time.Time{}
	}
	return h.now.Postgres.Add(time.Since(h.back)).Truncate(time.Microsecond)
}
