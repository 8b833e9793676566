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
	// Running is Caller.Running.
	Running func(scope string) time.Duration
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

// byScope lets small ledger scopes share statements. What remains gets statements of its scope
// alone, which can wait for a lock without holding another. A scope's chunks run in order.
func (b Batch) byScope(ctx context.Context, requests []ledger.Request) []Outcome {
	outcomes, scopes := make([]Outcome, len(requests)), map[string][]int{}
	for i := range requests {
		scope := requests[i].Keys[0].Scope
		scopes[scope] = append(scopes[scope], i)
	}
	var giveUp atomic.Pointer[time.Time]
	run := func(step step, indexes []int) {
		timeout := b.Timeout
		if at := giveUp.Load(); at != nil {
			timeout = time.Until(*at)
		}
		if slices.ContainsFunc(apply(ctx, step, timeout, indexes, requests, outcomes), Outcome.unavailable) {
			giveUp.CompareAndSwap(nil, new(time.Now().Add(b.Timeout/cacheOnlyDivisor)))
		}
	}
	for _, indexes := range b.pack(requests, scopes) {
		run(b.share, indexes)
	}
	register := func(indexes []int) {
		for chunk := range slices.Chunk(indexes, ledger.MaxChunk) {
			run(b.chunk, chunk)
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

// step registers requests and sets their outcomes.
type step func(ctx context.Context, timeout time.Duration, requests []ledger.Request, outcomes []Outcome)

// apply runs a step on some of the requests, and returns their outcomes.
func apply(ctx context.Context, do step, timeout time.Duration, indexes []int, requests []ledger.Request, outcomes []Outcome) []Outcome {
	if len(indexes) == 0 {
		return nil
	}
	picked := pick(outcomes, indexes)
	do(ctx, timeout, pick(requests, indexes), picked)
	for j, i := range indexes {
		outcomes[i] = picked[j]
	}
	return picked
}

// chunk registers those requests of one scope that have no outcome yet. A retry can overtake the
// withdrawal of its undelivered predecessor; it then withdraws that row itself and is decided again.
func (b Batch) chunk(ctx context.Context, timeout time.Duration, requests []ledger.Request, outcomes []Outcome) {
	deadline := time.Now().Add(timeout)
	var open []int
	for i := range outcomes {
		switch {
		case outcomes[i].Result != nil || outcomes[i].Err != nil:
		case timeout <= 0:
			outcomes[i].Err = ledger.ErrUnavailable
		default:
			open = append(open, i)
		}
	}
	apply(ctx, b.bisect, timeout, open, requests, outcomes)
	var again []int
	for i := range outcomes {
		if b.Undelivered.mayRepeat(&requests[i], outcomes[i].Result) {
			outcomes[i] = Outcome{Err: errUndelivered}
		}
		s := b.Undelivered.matched(outcomes[i].Result)
		if s == nil {
			continue
		}
		outcomes[i] = Outcome{Err: errUndelivered}
		if time.Now().Before(deadline) && b.Undelivered.withdraw(ctx, s) == nil {
			requests[i].Fresh, outcomes[i] = true, Outcome{}
			again = append(again, i)
		}
	}
	apply(ctx, b.chunk, time.Until(deadline), again, requests, outcomes)
}

func pick[T any](all []T, indexes []int) []T {
	picked := make([]T, len(indexes))
	for j, i := range indexes {
		picked[j] = all[i]
	}
	return picked
}
