package register

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"dedupledger/ledger"
)

// Batch registers any number of requests so that a rejected one, or a locked scope, fails alone.
type Batch struct {
	Ledger      ledger.Caller
	Undelivered *Undelivered  // optional
	Timeout     time.Duration // per ledger call
	OnError     func(error)   // called once per failed ledger call
}

// Outcome holds either the result of one request or the reason it has none.
type Outcome struct {
	Result *ledger.RequestResult
	Err    error
}

func (o Outcome) unavailable() bool { return o.Err != nil && !errors.Is(o.Err, ledger.ErrRejected) }

const (
	// cacheOnlyDivisor shortens the timeout once PostgreSQL has failed. Later chunks get
	// enough time for Redis without waiting for PostgreSQL again.
	cacheOnlyDivisor = 10
	parallelScopes   = 16
)

var (
	errClientGone  = fmt.Errorf("%w: the client disconnected", ledger.ErrUnavailable)
	errUndelivered = fmt.Errorf("%w: an undelivered registration of the key is still being withdrawn", ledger.ErrUnavailable)
)

// Register returns one outcome per request. The end of ctx means that the client has
// disconnected: requests without an attempt ID are then withdrawn and fail.
func (b Batch) Register(ctx context.Context, requests []ledger.Request) []Outcome {
	abandon := func() {
		for i := range requests {
			b.Undelivered.add(ctx, &requests[i])
		}
	}
	stop := context.AfterFunc(ctx, abandon) // at once, because the retry may share the next statement
	outcomes := b.byScope(ctx, requests)
	if stop() || b.Undelivered == nil {
		return outcomes
	}
	abandon() // later chunks may have outlasted the first withdrawal
	for i := range outcomes {
		if !requests[i].Named { // a half-closed connection could still deliver the NEW
			outcomes[i] = Outcome{Err: errClientGone}
		}
	}
	return outcomes
}

// byScope gives each ledger scope its own statements, so that none holds one scope's lock
// while it waits for another's. A scope's chunks run in order.
func (b Batch) byScope(ctx context.Context, requests []ledger.Request) []Outcome {
	outcomes, scopes := make([]Outcome, len(requests)), map[string][]int{}
	for i := range requests {
		scope := requests[i].Keys[0].Scope
		scopes[scope] = append(scopes[scope], i)
	}
	var giveUp atomic.Pointer[time.Time]
	register := func(indexes []int) {
		for chunk := range slices.Chunk(indexes, ledger.MaxChunk) {
			timeout := b.Timeout
			if at := giveUp.Load(); at != nil {
				timeout = time.Until(*at)
			}
			for j, o := range b.chunk(ctx, timeout, pick(requests, chunk)) {
				if outcomes[chunk[j]] = o; o.unavailable() {
					giveUp.CompareAndSwap(nil, new(time.Now().Add(b.Timeout/cacheOnlyDivisor)))
				}
			}
		}
	}
	var running errgroup.Group
	running.SetLimit(parallelScopes)
	for _, indexes := range scopes {
		if len(scopes) == 1 {
			register(indexes)
			break
		}
		running.Go(func() error { register(indexes); return nil })
	}
	_ = running.Wait()
	return outcomes
}

// chunk registers requests of one scope. A retry can overtake the withdrawal of its
// undelivered predecessor; it then withdraws that row itself and is decided again.
func (b Batch) chunk(ctx context.Context, timeout time.Duration, requests []ledger.Request) []Outcome {
	if timeout <= 0 {
		return slices.Repeat([]Outcome{{Err: ledger.ErrUnavailable}}, len(requests))
	}
	deadline := time.Now().Add(timeout)
	outcomes := make([]Outcome, len(requests))
	b.bisect(ctx, timeout, requests, outcomes)
	var again []int
	for i := range outcomes {
		s := b.Undelivered.matched(outcomes[i].Result)
		if s == nil {
			continue
		}
		outcomes[i] = Outcome{Err: errUndelivered}
		if time.Now().Before(deadline) && b.Undelivered.withdraw(ctx, s) == nil {
			requests[i].Fresh = true
			again = append(again, i)
		}
	}
	if len(again) > 0 {
		for j, o := range b.chunk(ctx, time.Until(deadline), pick(requests, again)) {
			outcomes[again[j]] = o
		}
	}
	return outcomes
}

func pick(requests []ledger.Request, indexes []int) []ledger.Request {
	picked := make([]ledger.Request, len(indexes))
	for j, i := range indexes {
		picked[j] = requests[i]
	}
	return picked
}
