package ledger

import (
	"context"
	"slices"
	"time"
)

// MaxAdmitted bounds the ledger scopes of which a process knows that the API feeds them.
const MaxAdmitted = 10_000

// met is what bids found under their keys.
type reservedKeys map[scopedKey]*ReservationResult

// claim answers NEW by Redis where the key of a fast call is free, and the rest as
// any other call.
//
// A strict call in such a scope bids too, or one key would be NEW twice without any
// fault:
//
//	a strict call is NEW by PostgreSQL; its fact is on its way
//	a fast call finds the key free in Redis, and is NEW
func (h *HotCaller) callFast(ctx context.Context, requests []Request) (*Response, error) {
	out := &Response{Called: make([]RequestResult, len(requests))}
	found := h.reserve(ctx, requests, out)
	var rest []Request
	var indexes []int
	for i := range requests {
		if out.Called[i].Verdict != 0 {
			continue
		}
		c := requests[i]
		// The answer of Redis was lost, and another process may have drained the row by
		// now: that is an attempt which comes again.
		c.Named = c.Named || c.Claimed && (found[keyOf(&c)].Err != nil || found[keyOf(&c)].Own)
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
		out.Called[i] = answer.Called[j]
		out.Called[i].SameAttempt = out.Called[i].SameAttempt && requests[i].Named
		h.admit(&requests[i], &out.Called[i])
	}
	return out, err
}

// bid answers the calls that get their key, or have it already.
func (h *HotCaller) reserve(ctx context.Context, requests []Request, out *Response) reservedKeys {
	out.Now = h.earliest()
	var reservations []Reservation
	var indexes []int
	for i := range requests {
		if c := &requests[i]; c.Claimed {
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
		case a.Ticket != StreamEntryID{}:
			out.Called[i] = newBy(&reservations[j].Row.Fact, false)
		case a.Own && !reservations[j].Strict:
			out.Called[i] = newBy(&a.Fact, requests[i].Named)
		default:
			found.note(keyOf(&requests[i]), a)
			continue
		}
		answered++
	}
	h.cfg.Observe(took, len(reservations), answered, results[0].Err)
	return found
}

// note keeps of several bids for one key the one that most needs PostgreSQL.
func (m reservedKeys) note(at scopedKey, a *ReservationResult) {
	if was := m[at]; was == nil || was.Err == nil && !was.Own {
		m[at] = a
	}
}

func (m reservedKeys) hasAll(keys []Key) bool {
	return !slices.ContainsFunc(keys, func(k Key) bool { return m[scopedKey{k.Scope, k.Key}] == nil })
}

// queued are the rows that were met under these keys and may not be in PostgreSQL.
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
		Account: c.Account, Source: c.SourceService,
		Fact: CacheEntry{
			Scope: k.Scope, Key: k.Key, Origin: c.Origin, PayloadSHA256: c.PayloadSHA256, HashMode: HashRaw,
			FirstSeenAt: now, ExpiresAt: now.Add(k.Window),
		},
	}
}

// newBy is NEW by a claim in Redis.
func newBy(f *CacheEntry, again bool) RequestResult {
	c := seenBy(f, 0)
	c.Verdict, c.SameAttempt = New, again
	return c
}

// facts are those of keys; Redis is asked unless bids have told of them all.
func (h *HotCaller) entries(ctx context.Context, keys []Key, found reservedKeys) (entries []CacheEntry, err error) {
	if found.hasAll(keys) {
		entries = make([]CacheEntry, len(keys))
	} else if entries, err = h.cfg.Hot.Recall(ctx, keys); err != nil {
		return nil, err
	}
	for i := range keys {
		if a := found[scopedKey{keys[i].Scope, keys[i].Key}]; a != nil {
			entries[i] = a.Fact
		}
	}
	return entries, nil
}

// drainKey puts into PostgreSQL what any process has queued of a key. blind: Redis did
// not say whether another process has.
func (h *HotCaller) drainKey(ctx context.Context, k Key) (blind bool, err error) {
	results := h.cfg.Drain.reserve(ctx, []Reservation{{Row: Queued{Fact: CacheEntry{Scope: k.Scope, Key: k.Key}}, Strict: true}})
	return results[0].Err != nil, h.cfg.Drain.before(ctx, []Key{k}, reservedKeys{scopedKey{k.Scope, k.Key}: &results[0]})
}

// admit notes a ledger scope in which a call got a verdict, so that its gate is the
// API's (D1). Redis cannot know that of a free key: until then PostgreSQL answers.
func (h *HotCaller) admit(c *Request, called *RequestResult) {
	if c.Claimed && called.Verdict != 0 {
		h.Admit(c.Keys[0].Scope)
	}
}

// Admit tells of a ledger scope whose gate is the API's. Of more than MaxAdmitted the
// earlier ones are forgotten.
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
