package ledger

import (
	"context"
	"slices"
	"time"
)

// MaxAdmitted limits how many API-fed scopes a process tracks.
const MaxAdmitted = 10_000

// reservedKeys holds reservation results by key.
type reservedKeys map[scopedKey]*ReservationResult

// callFast answers NEW from Redis for fast requests with a free key, and handles the rest
// normally. Strict requests in the scope reserve too, to prevent this race:
//
//	a strict request gets NEW from PostgreSQL and is not yet cached
//	a fast request finds the key free in Redis and gets NEW
func (h *HotCaller) callFast(ctx context.Context, requests []Request) (*Response, error) {
	out := &Response{Results: make([]RequestResult, len(requests))}
	found := h.reserve(ctx, requests, out)
	var rest []Request
	var indexes []int
	for i := range requests {
		if out.Results[i].Verdict != 0 {
			continue
		}
		c := requests[i]
		// If Redis's reply was lost, another process may already have written the row, so treat
		// this as a retried attempt.
		if c.Reserved && !c.Named {
			reservation := found[keyOf(&c)]
			c.Named = reservation.Err != nil || reservation.Own
		}
		rest, indexes = append(rest, c), append(indexes, i)
	}
	if len(rest) == 0 {
		return out, nil
	}
	answer, err := h.answer(ctx, rest, found)
	if answer == nil {
		return out, err
	}
	out.Now = answer.Now
	for j, i := range indexes {
		out.Results[i] = answer.Results[j]
		out.Results[i].SameAttempt = out.Results[i].SameAttempt && requests[i].Named
		h.admit(&requests[i], &out.Results[i])
	}
	return out, err
}

// reserve answers the requests that acquire or already own their key.
func (h *HotCaller) reserve(ctx context.Context, requests []Request, out *Response) reservedKeys {
	out.Now = h.earliest()
	var reservations []Reservation
	var indexes []int
	for i := range requests {
		if c := &requests[i]; c.Reserved {
			strict := !c.Fast || c.Fresh || out.Now.IsZero() || !h.isAdmitted(c.Keys[0].Scope)
			reservations, indexes = append(reservations, Reservation{Row: queuedOf(c, out.Now), Strict: strict}), append(indexes, i)
		}
	}
	start := time.Now()
	results := h.cfg.Drain.reserve(ctx, reservations)
	took, found, answered := time.Since(start), reservedKeys{}, 0
	for j, i := range indexes {
		a := &results[j]
		switch {
		case a.StreamID != StreamEntryID{}:
			out.Results[i] = newBy(&reservations[j].Row.CacheEntry, false)
		case a.Own && !reservations[j].Strict:
			out.Results[i] = newBy(&a.Entry, requests[i].Named)
		default:
			found.note(keyOf(&requests[i]), a)
			continue
		}
		answered++
	}
	h.cfg.Observe(took, len(reservations), answered, results[0].Err)
	return found
}

// note stores a key's result, keeping an earlier error or own reservation.
func (m reservedKeys) note(at scopedKey, a *ReservationResult) {
	was := m[at]
	keep := was != nil && (was.Err != nil || was.Own)
	if !keep {
		m[at] = a
	}
}

func (m reservedKeys) hasAll(keys []Key) bool {
	return !slices.ContainsFunc(keys, func(k Key) bool { return m[scopedKey{k.Scope, k.Key}] == nil })
}

// queued returns the rows found under keys that may not be in PostgreSQL yet.
func (m reservedKeys) queued(keys []Key) (rows []Queued) {
	for i := range keys {
		if a := m[scopedKey{keys[i].Scope, keys[i].Key}]; a != nil && a.Queued != nil {
			rows = append(rows, *a.Queued)
		}
	}
	return rows
}

func queuedOf(c *Request, now time.Time) Queued {
	k := &c.Keys[0]
	return Queued{
		TenantFlow: c.TenantFlow, Source: c.SourceService,
		Scope: k.Scope, Key: k.Key, Origin: c.Origin, PayloadSHA256: c.PayloadSHA256, HashMode: HashRaw,
		FirstSeenAt: now, ExpiresAt: now.Add(k.Window),
	}
}

// newBy builds a NEW result from a reservation.
func newBy(f *CacheEntry, again bool) RequestResult {
	c := seenBy(f, 0)
	c.Verdict, c.SameAttempt = New, again
	return c
}

// entries returns the cache entries of keys, skipping Redis if reservations returned them all.
func (h *HotCaller) entries(ctx context.Context, keys []Key, found reservedKeys) (entries []CacheEntry, err error) {
	if found.hasAll(keys) {
		entries = make([]CacheEntry, len(keys))
	} else if entries, err = h.cfg.Hot.GetEntries(ctx, keys); err != nil {
		return nil, err
	}
	for i := range keys {
		if a := found[scopedKey{keys[i].Scope, keys[i].Key}]; a != nil {
			entries[i] = a.Entry
		}
	}
	return entries, nil
}

// drainKey writes a key's queued row to PostgreSQL. blind means that Redis failed, so
// another process may still have one queued.
func (h *HotCaller) drainKey(ctx context.Context, k Key) (blind bool, err error) {
	results := h.cfg.Drain.reserve(ctx, []Reservation{{Row: Queued{CacheEntry: CacheEntry{Scope: k.Scope, Key: k.Key}}, Strict: true}})
	return results[0].Err != nil, h.cfg.Drain.before(ctx, []Key{k}, reservedKeys{scopedKey{k.Scope, k.Key}: &results[0]})
}

// admit marks a scope as API-fed once a request gets a verdict. Until then PostgreSQL must
// answer, because Redis does not know a scope's ingress.
func (h *HotCaller) admit(c *Request, called *RequestResult) {
	if c.Reserved && called.Verdict != 0 {
		h.Admit(c.Keys[0].Scope)
	}
}

// Admit marks a ledger scope as API-fed. The set is reset when it exceeds MaxAdmitted.
func (h *HotCaller) Admit(scope string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.admitted == nil || len(h.admitted) > MaxAdmitted {
		h.admitted = map[string]bool{}
	}
	h.admitted[scope] = true
}

func (h *HotCaller) isAdmitted(scope string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.admitted[scope]
}
