package register

import (
	"context"
	"errors"
	"slices"
	"time"

	"dedupledger/ledger"
)

var errResultCount = errors.New("register: the ledger returned the wrong number of results")

// bisect fills outcomes, halving a rejected chunk until the bad requests are isolated.
func (b Batch) bisect(ctx context.Context, timeout time.Duration, requests []ledger.Request, outcomes []Outcome) {
	response, err := b.call(ctx, timeout, requests)
	if errors.Is(err, ledger.ErrRejected) && len(requests) > 1 {
		half := len(requests) / 2
		b.bisect(ctx, timeout, requests[:half], outcomes[:half])
		b.bisect(ctx, timeout, requests[half:], outcomes[half:])
		return
	}
	b.fill(ctx, requests, outcomes, response, err)
}

// fill sets the outcomes of one ledger call.
func (b Batch) fill(ctx context.Context, requests []ledger.Request, outcomes []Outcome, response *ledger.Response, err error) {
	complete := response != nil && len(response.Results) == len(requests)
	for i := range outcomes {
		if err == nil || complete && response.Results[i].Verdict != 0 { // such as cache hits despite a PostgreSQL error
			outcomes[i].Result = &response.Results[i]
			continue
		}
		if goesAlone(&requests[i], err) {
			continue
		}
		outcomes[i].Err = err
		if requests[i].Reserved || outcomes[i].unavailable() && !errors.Is(err, ledger.ErrNotWritten) {
			b.Undelivered.add(ctx, &requests[i])
		}
	}
}

// call ignores the caller's cancellation: the statement may have committed already, and
// may carry other callers' requests. The ledger gets its own copy, because bisect
// resends the requests.
func (b Batch) call(ctx context.Context, timeout time.Duration, requests []ledger.Request) (*ledger.Response, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()
	response, err := b.Ledger.RegisterRequests(ctx, slices.Clone(requests))
	if err == nil && len(response.Results) != len(requests) {
		err = errResultCount
	}
	if err != nil && !goesAlone(&requests[0], err) {
		b.OnError(err)
	}
	return response, err
}
