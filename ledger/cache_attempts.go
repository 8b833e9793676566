package ledger

import "context"

// NamedDuplicate is a duplicate of a cached row whose client chose the attempt ID.
type NamedDuplicate struct {
	Entry  *CacheEntry
	Origin Origin
	Known  int64 // duplicates that the row is known to have
}

// AttemptCache lists the attempts of each row's first
// duplicates, so that every process can tell a retry from another duplicate. An attempt's ordinal
// is its number in that list, from 1.
type AttemptCache interface {
	// AddAttempts lists up to keep attempts per row and returns their ordinals: negated if
	// listed before, and above keep if the list is full. It returns 0 for the row's own
	// attempt, for a list that lacks a known duplicate, and after an error.
	AddAttempts(ctx context.Context, now Clock, keep int, duplicates []NamedDuplicate) []int64
	// GetAttempt is GetEntries for one named request. If that is a duplicate of the entry, it may also do
	// the work of AddAttempts. An ordinal of 0 means that it has not. known is as in NamedDuplicate,
	// and is raised to the entry's count.
	GetAttempt(ctx context.Context, now Clock, keep int, known int64, c *Request) (f CacheEntry, ordinal int64, err error)
}

// getEntries returns the entries of keys, and the ordinal of a single request that it has listed.
// A batch is listed later, because PostgreSQL may yet reject it.
func (h *HotCaller) getEntries(ctx context.Context, requests []Request, keys []Key, found reservedKeys) ([]CacheEntry, int64, error) {
	if len(requests) > 1 || !requests[0].Named || len(found) > 0 || h.PendingTombstones() > 0 {
		entries, err := h.entries(ctx, keys, found)
		return entries, 0, err
	}

	repeats := h.cfg.Duplicates
	f, ordinal, err := h.cfg.Hot.GetAttempt(ctx, h.clock(), repeats.cfg.Keep, repeats.highest(keys), &requests[0])
	return []CacheEntry{f}, ordinal, err
}

// mayAsk is MayUseCache, extended to the named attempts that an AttemptCache can check.
func (h *HotCaller) mayAsk(c *Request) bool {
	if MayUseCache(c) {
		return true
	}
	return h.cfg.Hot != nil && !c.Reserved && plainRequest(c)
}

// ordinals returns the result of AddAttempts for each named hit, and 0 for the others.
func (h *HotCaller) ordinals(ctx context.Context, requests []Request, r cacheLookup) []int64 {
	if r.ordinal != 0 {
		return []int64{r.ordinal}
	}

	ordinals := make([]int64, len(r.hot))
	var named []NamedDuplicate
	var indexes []int
	for j, i := range r.hot {
		if f := &r.entries[j]; requests[i].Named {
			named = append(named, NamedDuplicate{f, requests[i].Origin, h.cfg.Duplicates.count(f)})
			indexes = append(indexes, j)
		}
	}
	// While a tombstone is pending, the attempt may own the row that follows the cached one.
	if len(named) > 0 && h.PendingTombstones() == 0 {
		for n, ordinal := range h.cfg.Hot.AddAttempts(ctx, h.clock(), h.cfg.Duplicates.cfg.Keep, named) {
			ordinals[indexes[n]] = ordinal
		}
	}
	return ordinals
}

// markRetries corrects PostgreSQL's results for retries whose first try another process
// has answered but not yet flushed. That flush will skip the attempt.
func markRetries(r cacheLookup, ordinals []int64, out *Response) {
	for j, i := range r.hot {
		f := &r.entries[j]
		c := &out.Results[i]
		if ordinals[j] < 0 && f.Sole && c.Verdict == Seen && c.Entry.FirstSeenAt.Equal(f.FirstSeenAt) {
			c.SameAttempt = true
			c.DuplicateNumber = -ordinals[j]
		}
	}
}
