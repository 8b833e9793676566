package ledger

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

// Recaller reads facts in the tier that remembers, parallel to the keys; zero where
// it knows none.
type CacheReader interface {
	Recall(ctx context.Context, keys []Key) ([]CacheEntry, error)
}

// HotCallerConfig is what a HotCaller is made of.
type HotCallerConfig struct {
	Next Caller      // PostgreSQL, by a Gatherer
	Hot  CacheReader // nil: PostgreSQL answers all
	// Repeats holds what Redis answered. It belongs to whoever made it.
	Repeats *Repeats
	// Drain takes the rows of durability: fast; nil: every call is strict. It belongs to
	// whoever made it.
	Drain *Drain
	// Withdraw and Tombs are what Withdraw needs: PostgreSQL, and the tier that is told
	// of closed rows; nil Tombs: nothing is.
	Withdraw Withdrawer
	Tombs    CacheWriter
	// Confirm is told the facts of what PostgreSQL answered: Tiers.Confirm; nil:
	// nobody is.
	Confirm func(entries []CacheEntry, now Clock)
	// Observe is told of each look-up in Redis, and how many of its calls that
	// answered; nil: nobody is.
	Observe func(took time.Duration, asked, answered int, err error)
}

// HotCaller is a Caller that answers SEEN from facts in Redis where these can tell
// (D16, Answers), and asks PostgreSQL about all else: it alone says DRIFT, and NEW
// but to calls of durability: fast.
// A Redis that is down, slow or empty costs a look-up; PostgreSQL down leaves the
// answers that Redis can give.
type HotCaller struct {
	cfg HotCallerConfig

	mu       sync.Mutex
	now      Clock           // of the latest answer of PostgreSQL; zero before the first
	back     time.Time       // when that answer was here
	admitted map[string]bool // ledger scopes that the API is known to feed

	tombstones tombstoneQueue
}

// NewHotCaller makes one. Close ends it; its parts are closed behind it.
func NewHotCaller(cfg HotCallerConfig) *HotCaller {
	if cfg.Confirm == nil {
		cfg.Confirm = func([]CacheEntry, Clock) {}
	}
	if cfg.Observe == nil {
		cfg.Observe = func(time.Duration, int, int, error) {}
	}
	h := &HotCaller{cfg: cfg}
	h.tombstones.stop = make(chan struct{})
	return h
}

// Call answers as Caller. With an error the answer may be there all the same: it
// holds what Redis answered, and calls without a verdict got none.
//
// What Redis knows is taken when PostgreSQL has answered the rest: of a call that is
// refused for its data, which its caller halves and sends again, nothing is counted.
func (h *HotCaller) Call(ctx context.Context, requests []Request) (*Response, error) {
	if h.cfg.Drain != nil && slices.ContainsFunc(requests, func(c Request) bool { return c.Claimed }) {
		return h.callFast(ctx, requests)
	}
	return h.answer(ctx, requests, nil)
}

// answer is Call behind the bids, which found something under some of the keys.
func (h *HotCaller) answer(ctx context.Context, requests []Request, found reservedKeys) (*Response, error) {
	r := h.lookUp(ctx, requests, found)
	out := &Response{Called: make([]RequestResult, len(requests))}
	var err error
	if len(r.rest) > 0 {
		err = h.forward(ctx, requests, r.rest, found, out)
	}
	if len(r.hot) == 0 || errors.Is(err, ErrRejected) {
		if err != nil {
			return nil, err
		}
		return out, nil
	}
	left := h.take(requests, r, out)
	if err == nil && len(left) > 0 {
		err = h.forward(ctx, requests, left, found, out)
	}
	if r.asked > 0 {
		h.cfg.Observe(r.took, r.asked, len(r.hot)-len(left), nil)
	}
	return out, err
}

// recalled is what Redis knows of calls.
type cacheLookup struct {
	rest    []int // whom it cannot answer
	hot     []int // whom it can, in order
	entries []CacheEntry
	asked   int // 0 where bids have spared the look-up
	took    time.Duration
}

// recall asks Redis about the calls that a fact may answer. Those of one key stay
// together, so that they get their verdicts in order.
func (h *HotCaller) lookUp(ctx context.Context, requests []Request, found reservedKeys) (r cacheLookup) {
	may, keys := h.cacheable(requests)
	clock := h.clock()
	if !found.hasAll(keys) {
		r.asked = len(may)
	}
	if len(may) == 0 || clock.Postgres.IsZero() {
		r.rest = all(len(requests))
		return r
	}
	start := time.Now()
	entries, err := h.entries(ctx, keys, found)
	r.took = time.Since(start)
	if err != nil { // Redis and its trouble are no error of a call
		h.cfg.Observe(r.took, r.asked, 0, err)
		r.rest = all(len(requests))
		return r
	}
	local, cold := time.Now(), map[scopedKey]bool{}
	for j, i := range may {
		if !Answers(&entries[j], &requests[i], clock, local) {
			cold[keyOf(&requests[i])] = true
		}
	}
	answers := make([]bool, len(requests))
	for j, i := range may {
		if !cold[keyOf(&requests[i])] {
			answers[i] = true
			r.hot, r.entries = append(r.hot, i), append(r.entries, entries[j])
		}
	}
	for i := range requests {
		if !answers[i] {
			r.rest = append(r.rest, i)
		}
	}
	if len(r.hot) == 0 && r.asked > 0 {
		h.cfg.Observe(r.took, r.asked, 0, nil)
	}
	return r
}

// mayRecall are the calls that a fact may answer.
func (h *HotCaller) cacheable(requests []Request) (may []int, keys []Key) {
	if h.cfg.Hot == nil || h.cfg.Repeats == nil {
		return nil, nil
	}
	var never map[scopedKey]bool
	for i := range requests {
		if !MayUseCache(&requests[i]) && len(requests[i].Keys) > 0 && len(requests) > 1 {
			if never == nil {
				never = map[scopedKey]bool{}
			}
			never[keyOf(&requests[i])] = true
		}
	}
	for i := range requests {
		if MayUseCache(&requests[i]) && !never[keyOf(&requests[i])] {
			may, keys = append(may, i), append(keys, requests[i].Keys[0])
		}
	}
	return may, keys
}

func keyOf(c *Request) scopedKey { return scopedKey{c.Keys[0].Scope, c.Keys[0].Key} }

func all(n int) []int {
	indexes := make([]int, n)
	for i := range indexes {
		indexes[i] = i
	}
	return indexes
}

// take says SEEN, and is those that PostgreSQL is to answer after all: at the bound of
// the repeats, and where a window came to its end meanwhile.
func (h *HotCaller) take(requests []Request, r cacheLookup, out *Response) (left []int) {
	local, clock := time.Now(), h.clock()
	now := clock.Postgres.Add(clock.Elapsed(local))
	if out.Now.IsZero() {
		out.Now = now
	}
	cold := map[scopedKey]bool{}
	for j, i := range r.hot {
		at := keyOf(&requests[i])
		if !cold[at] && Answers(&r.entries[j], &requests[i], clock, local) {
			if number, ok := h.cfg.Repeats.Take(&r.entries[j], &requests[i], now); ok {
				out.Called[i] = seenBy(&r.entries[j], number)
				continue
			}
		}
		cold[at] = true
		left = append(left, i)
	}
	return left
}

// seenBy is SEEN by a fact.
func seenBy(f *CacheEntry, number int64) RequestResult {
	e := Entry{
		Scope: f.Scope, Key: f.Key, Origin: f.Origin, PayloadSHA256: f.PayloadSHA256, HashMode: f.HashMode,
		FirstSeenAt: f.FirstSeenAt, ExpiresAt: f.ExpiresAt, RetryCount: number, FactID: f.ID,
	}
	return RequestResult{Result: Result{Entry: e, Repeat: number}, Verdict: Seen, Hot: true}
}

// ask asks PostgreSQL about some of the calls, behind what was answered of their keys.
// Where that cannot be counted now it asks all the same: a number too low is no wrong
// verdict.
func (h *HotCaller) forward(ctx context.Context, requests []Request, which []int, found reservedKeys, out *Response) error {
	asked, keys := make([]Request, len(which)), make([]Key, 0, len(which))
	for j, i := range which {
		asked[j] = requests[i]
		if len(requests[i].Keys) > 0 {
			keys = append(keys, requests[i].Keys[0])
		}
	}
	if len(found) > 0 {
		if err := h.cfg.Drain.before(ctx, keys, found); err != nil {
			return err
		}
	}
	if h.cfg.Repeats != nil {
		_ = h.cfg.Repeats.Before(ctx, keys)
	}
	local := time.Now()
	answer, err := h.cfg.Next.Call(ctx, asked)
	if err != nil {
		return err
	}
	if len(answer.Called) != len(asked) {
		return fmt.Errorf("registering %d requests: %w: got %d results", len(asked), ErrUnavailable, len(answer.Called))
	}
	out.Now = answer.Now
	for j, i := range which {
		out.Called[i] = answer.Called[j]
	}
	h.confirm(asked, answer, local)
	return nil
}

// confirm tells Redis what PostgreSQL answered. An answer that was given before is
// left out: its row may be over, or closed by a record that took it over.
func (h *HotCaller) confirm(requests []Request, answer *Response, local time.Time) {
	now := Clock{Postgres: answer.Now, Local: local}
	h.SetClock(now)
	registrations, results := make([]Registration, 0, len(requests)), make([]Result, 0, len(requests))
	for i := range answer.Called {
		if c := &answer.Called[i]; !c.SameAttempt && c.Refused == "" {
			registrations, results = append(registrations, requests[i].Registration), append(results, c.Result)
		}
	}
	entries := CacheEntriesOf(registrations, results)
	if h.cfg.Repeats != nil {
		for i := range entries {
			h.cfg.Repeats.Know(&entries[i])
		}
	}
	h.cfg.Confirm(entries, now)
}
