package register

import (
	"context"
	"errors"
	"slices"
	"time"

	"dedupledger/ledger"
)

// Batch registers any number of requests so that a rejected one fails alone.
type Batch struct {
	Ledger  ledger.Caller
	Timeout time.Duration // per ledger call
	OnError func(error)   // called once per failed ledger call
}

// Outcome holds either the result of one request or the reason it has none.
type Outcome struct {
	Result *ledger.RequestResult
	Err    error
}

// cacheOnlyDivisor shortens the timeout once PostgreSQL has failed. Later chunks get
// enough time for Redis without waiting for PostgreSQL again.
const cacheOnlyDivisor = 10

var errResultCount = errors.New("register: the ledger returned the wrong number of results")

// Register returns one outcome per request. Chunks run in order, so requests with the
// same key are decided in order.
func (b Batch) Register(ctx context.Context, requests []ledger.Request) []Outcome {
	outcomes := make([]Outcome, len(requests))
	timeout := b.Timeout
	for start := 0; start < len(requests); start += ledger.MaxChunk {
		end := min(start+ledger.MaxChunk, len(requests))
		b.bisect(ctx, timeout, requests[start:end], outcomes[start:end])
		if slices.ContainsFunc(outcomes[start:end], Outcome.unavailable) {
			timeout = b.Timeout / cacheOnlyDivisor
		}
	}
	return outcomes
}

func (o Outcome) unavailable() bool { return o.Err != nil && !errors.Is(o.Err, ledger.ErrRejected) }

// bisect fills outcomes, halving a rejected chunk until the bad requests are isolated.
func (b Batch) bisect(ctx context.Context, timeout time.Duration, requests []ledger.Request, outcomes []Outcome) {
	response, err := b.call(ctx, timeout, requests)
	if errors.Is(err, ledger.ErrRejected) && len(requests) > 1 {
		half := len(requests) / 2
		b.bisect(ctx, timeout, requests[:half], outcomes[:half])
		b.bisect(ctx, timeout, requests[half:], outcomes[half:])
		return
	}
	complete := response != nil && len(response.Called) == len(requests)
	for i := range outcomes {
		if err == nil || complete && response.Called[i].Hot { // cache hits survive a PostgreSQL error
			outcomes[i].Result = &response.Called[i]
		} else {
			outcomes[i].Err = err
		}
	}
}

// call ignores the caller's cancellation: the statement may have committed already, and
// may carry other callers' requests. The ledger gets its own copy, because bisect
// resends the requests.
func (b Batch) call(ctx context.Context, timeout time.Duration, requests []ledger.Request) (*ledger.Response, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()
	response, err := b.Ledger.Call(ctx, slices.Clone(requests))
	if err == nil && len(response.Called) != len(requests) {
		err = errResultCount
	}
	if err != nil {
		b.OnError(err)
	}
	return response, err
}
