package api

import (
	"context"
	"runtime"
	"sync"
	"time"

	"dedupledger/client"
)

// longestTurn ends the turn of a batch that only waits, as for a locked scope.
const longestTurn = 250 * time.Millisecond

// tenantTurns limits a tenant's large batches in work, so that a flood of them leaves the CPU to
// other tenants. All tenants together get twice as many.
func tenantTurns() int { return max(6, runtime.GOMAXPROCS(0)) }

// awaitBatchTurn must precede the decoding of a batch's items. end may be called twice.
func (s *server) awaitBatchTurn(ctx context.Context, tenant string, body []byte) (end func(), problem *Problem) {
	if len(body) <= smallBody {
		return func() {}, nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.CallTimeout)
	defer cancel()
	release, err := s.batches.Acquire(ctx, tenant, "")
	if err != nil {
		return nil, newProblem(client.CodeBusy, "Too many large batches are in progress. Nothing was changed. Retry the request.")
	}
	release = sync.OnceFunc(release)
	timer := time.AfterFunc(longestTurn, release)
	return func() {
		timer.Stop()
		release()
	}, nil
}
