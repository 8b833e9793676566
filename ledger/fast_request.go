package ledger

import (
	"context"
	"slices"
	"time"
)

// MaxAdmitted bounds the ledger scopes of which a process knows that the API feeds them.
const MaxAdmitted = 10_000

// met is what bids found under their keys.
type met map[place]*Awarded

// claim answers NEW by Redis where the key of a fast call is free, and the rest as
// any other call.
//
// A strict call in such a scope bids too, or one key would be NEW twice without any
// fault:
//
//	a strict call is NEW by PostgreSQL; its fact is on its way
//	a fast call finds the key free in Redis, and is NEW
func (h *HotCaller) claim(ctx context.Context, calls []Call) (*CallAnswer, error) {
	out := &CallAnswer{Called: make([]Called, len(calls))}
	found := h.bid(ctx, calls, out)
	var rest []Call
	var places []int
	for i := range calls {
		if out.Called[i].Verdict != 0 {
			continue
		}
		c := calls[i]
		// The answer of Redis was lost, and another process may have drained the row by
		// now: that is an attempt which comes again.
		c.Named = c.Named || c.Claimed && (found[placeOf(&c)].Err != nil || found[placeOf(&c)].Own)
		rest, places = append(rest, c), append(places, i)
	}
	if len(rest) == 0 {
		return out, nil
	}
	answer, err := h.answer(ctx, rest, found)
	if answer == nil {
		return out, err
	}
	out.Now = answer.Now
	for j, i := range places {
		out.Called[i] = answer.Called[j]
		out.Called[i].SameAttempt = out.Called[i].SameAttempt && calls[i].Named
		h.admit(&calls[i], &out.Called[i])
	}
	return out, err
}

// bid answers the calls that get their key, or have it already.
func (h *HotCaller) bid(ctx context.Context, calls []Call, out *CallAnswer) met {
	out.Now = h.earliest()
	var bids []Bid
	var places []int
	for i := range calls {
		if c := &calls[i]; c.Claimed {
			strict := !c.Fast || c.Fresh || out.Now.IsZero() || !h.isAdmitted(c.Keys[0].Scope)
			bids, places = append(bids, Bid{Row: queuedOf(c, out.Now), Strict: strict}), append(places, i)
		}
	}
	start := time.Now()
	awards := h.cfg.Drain.bid(ctx, bids)
	took, found, answered := time.Since(start), met{}, 0
	for j, i := range places {
		a := &awards[j]
		switch {
		case a.Ticket != Ticket{}:
			out.Called[i] = newBy(&bids[j].Row.Fact, false)
		case a.Own && !bids[j].Strict:
			out.Called[i] = newBy(&a.Fact, calls[i].Named)
		default:
			found.note(placeOf(&calls[i]), a)
			continue
		}
		answered++
	}
	h.cfg.Observe(took, len(bids), answered, awards[0].Err)
	return found
}

// note keeps of several bids for one key the one that most needs PostgreSQL.
func (m met) note(at place, a *Awarded) {
	if was := m[at]; was == nil || was.Err == nil && !was.Own {
		m[at] = a
	}
}

func (m met) hasAll(keys []Key) bool {
	return !slices.ContainsFunc(keys, func(k Key) bool { return m[place{k.Scope, k.Key}] == nil })
}

// queued are the rows that were met under these keys and may not be in PostgreSQL.
func (m met) queued(keys []Key) (rows []Queued) {
	for i := range keys {
		if a := m[place{keys[i].Scope, keys[i].Key}]; a != nil && a.Queued != nil {
			rows = append(rows, *a.Queued)
		}
	}
	return rows
}

func queuedOf(c *Call, now time.Time) Queued {
	k := &c.Keys[0]
	return Queued{
		Account: c.Account, Source: c.SourceService,
		Fact: Fact{
			Scope: k.Scope, Key: k.Key, Origin: c.Origin, PayloadSHA256: c.PayloadSHA256, HashMode: HashRaw,
			FirstSeenAt: now, ExpiresAt: now.Add(k.Window),
		},
	}
}

// newBy is NEW by a claim in Redis.
func newBy(f *Fact, again bool) Called {
	c := seenBy(f, 0)
	c.Verdict, c.SameAttempt = New, again
	return c
}

// facts are those of keys; Redis is asked unless bids have told of them all.
func (h *HotCaller) facts(ctx context.Context, keys []Key, found met) (facts []Fact, err error) {
	if found.hasAll(keys) {
		facts = make([]Fact, len(keys))
	} else if facts, err = h.cfg.Hot.Recall(ctx, keys); err != nil {
		return nil, err
	}
	for i := range keys {
		if a := found[place{keys[i].Scope, keys[i].Key}]; a != nil {
			facts[i] = a.Fact
		}
	}
	return facts, nil
}

// drainKey puts into PostgreSQL what any process has queued of a key. blind: Redis did
// not say whether another process has.
func (h *HotCaller) drainKey(ctx context.Context, k Key) (blind bool, err error) {
	awards := h.cfg.Drain.bid(ctx, []Bid{{Row: Queued{Fact: Fact{Scope: k.Scope, Key: k.Key}}, Strict: true}})
	return awards[0].Err != nil, h.cfg.Drain.before(ctx, []Key{k}, met{place{k.Scope, k.Key}: &awards[0]})
}

// admit notes a ledger scope in which a call got a verdict, so that its gate is the
// API's (D1). Redis cannot know that of a free key: until then PostgreSQL answers.
func (h *HotCaller) admit(c *Call, called *Called) {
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
