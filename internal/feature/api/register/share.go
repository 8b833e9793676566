package register

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"dedupledger/ledger"
)

const (
	// sharedLockWait is how long a shared statement waits for one scope's lock. It holds the
	// locks of other scopes meanwhile.
	sharedLockWait = 100 * time.Millisecond
	// Up to fewScopes statements run as fast side by side. So do those of scopes with many requests.
	fewScopes    = 4
	manyRequests = ledger.MaxChunk / fewScopes
)

// pack joins whole scopes into the statements that they share. It leaves out scopes that seem
// locked, and those with reservations in Redis, which a second try would meet.
func (b Batch) pack(requests []ledger.Request, scopes map[string][]int) (packs [][]int) {
	if len(scopes) <= fewScopes {
		return nil
	}
	for _, scope := range slices.Sorted(maps.Keys(scopes)) {
		indexes := scopes[scope]
		if len(indexes) >= manyRequests || b.Running(scope) >= sharedLockWait ||
			slices.ContainsFunc(indexes, func(i int) bool { return requests[i].Reserved }) {
			continue
		}
		if len(packs) == 0 || len(packs[len(packs)-1])+len(indexes) > ledger.MaxChunk {
			packs = append(packs, nil)
		}
		packs[len(packs)-1] = append(packs[len(packs)-1], indexes...)
	}
	return packs
}

// share registers requests of several scopes in one statement. If a scope is locked or a request
// is rejected, those that Redis did not answer get no outcome.
func (b Batch) share(ctx context.Context, timeout time.Duration, requests []ledger.Request, outcomes []Outcome) {
	if timeout <= 0 {
		return
	}
	for i := range requests {
		requests[i].LockWait = sharedLockWait
	}
	response, err := b.call(ctx, timeout, requests)
	b.fill(ctx, requests, outcomes, response, err)
}

// goesAlone reports whether a shared statement wrote nothing, because of one scope or request.
func goesAlone(r *ledger.Request, err error) bool {
	return r.LockWait > 0 && (errors.Is(err, ledger.ErrLocked) || errors.Is(err, ledger.ErrRejected))
}
