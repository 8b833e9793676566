package hot

import (
	"context"
	"errors"
	"fmt"
	"time"
)

const (
	// requestConns leaves the rest of the pool to cache writes and other background work.
	requestConns = poolSize - 4
	// queueWait leaves PostgreSQL most of a request's time.
	queueWait = 500 * time.Millisecond
)

// errBusy is no redis.Error, because Redis has not answered.
var errBusy = errors.New("hot: all connections to Redis are busy")

// enter waits until a connection is free for a request, and then asks the circuit breaker. If it succeeds,
// the caller starts its timeout, and ends with done and leave.
//
// In the client's pool the wait would count against the timeout. After a short stall, each request would get its
// connection too late, and break it. PostgreSQL would then get all requests when the CPU is already short.
func (h *Hot) enter(ctx context.Context) (done func(error), err error) {
	select {
	case h.requests <- struct{}{}:
	case <-time.After(h.queueWait):
		return nil, errBusy
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for a connection to Redis: %w", context.Cause(ctx))
	}

	done, ok := h.circuit.allow()
	if !ok {
		h.leave()
		return nil, ErrCircuitOpen
	}
	return done, nil
}

func (h *Hot) leave() { <-h.requests }
