package hot

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// ErrCircuitOpen is returned without contacting Redis while the circuit breaker is open.
var ErrCircuitOpen = errors.New("hot: Redis is not answering, circuit open")

// Circuit configures the circuit breaker.
type Circuit struct {
	Errors int           // failed calls without a success that open it; 0 means 5
	Open   time.Duration // then one call is let through; 0 means 2 s
}

// circuit keeps a Redis that is down or slow from costing a timeout per call.
//
//	closed --Errors failures, no success for patience--> open --Open passed, one probe--> closed or open
type circuit struct {
	cfg Circuit
	// patience is how long calls must have failed, because one short pause of Redis or of this
	// process fails all that are under way.
	patience time.Duration
	now      func() time.Time
	log      *slog.Logger
	grant    string // command that grants the required ACLs
	// explain returns advice for a connection error, or "".
	explain func(error) string

	mu      sync.Mutex
	reached bool      // a call has succeeded
	errors  int       // in a row, while closed
	since   time.Time // of the first of them
	open    bool
	until   time.Time // while open: no call before
	probing bool      // while open: the probe is out
	why     error     // the last failure, while there is no success after it
	words   string    // advice for why, or ""
}

// allow says whether a call may be made, and whether it is the probe. Each
// allowed call ends with done.
func (c *circuit) allow() (probe, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.open {
		return false, true
	}
	if c.probing || c.now().Before(c.until) {
		return false, false
	}
	c.probing = true
	return true, true
}

// done records a call's outcome. Only the probe changes an open circuit, because other
// calls began before it opened.
func (c *circuit) done(ctx context.Context, probe bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case probe:
		c.probed(ctx, err)
	case c.open, errors.Is(err, context.Canceled):
	case err == nil:
		c.reached, c.errors, c.why, c.words = true, 0, nil, ""
	default:
		c.errors++
		if c.errors == 1 {
			c.since = c.now()
		}
		c.why, c.words = err, c.explain(err)
		refused := redis.IsPermissionError(err) // that will recur, so open at once
		keepsFailing := c.errors >= c.cfg.Errors && c.now().Sub(c.since) >= c.patience
		if refused || keepsFailing {
			c.open, c.until = true, c.now().Add(c.cfg.Open)
			c.logFailure(ctx, refused)
		}
	}
}

// timedOut covers the wait for a free connection, dialling and the login as well as the command.
func timedOut(err error) bool {
	timeout, is := errors.AsType[net.Error](err)
	return (is && timeout.Timeout()) || errors.Is(err, redis.ErrPoolTimeout)
}

func (c *circuit) logFailure(ctx context.Context, refused bool) {
	if refused {
		c.log.WarnContext(ctx, "Redis denied a command to this user; continuing without the cache", "error", c.why, "grant", c.grant)
		return
	}
	if c.words != "" {
		c.log.WarnContext(ctx, "Redis refuses the connection; continuing without the cache", "why", c.words, "error", c.why)
		return
	}
	if timedOut(c.why) {
		c.log.WarnContext(ctx, "no call to Redis ends within redis.timeout, which includes waiting in this process; continuing without the cache",
			"errors", c.errors, "for", c.now().Sub(c.since), "error", c.why)
		return
	}
	c.log.WarnContext(ctx, "Redis is unreachable; continuing without the cache", "errors", c.errors, "error", c.why)
}

func (c *circuit) probed(ctx context.Context, err error) {
	c.probing = false
	switch {
	case err == nil:
		c.reached, c.open, c.errors, c.why, c.words = true, false, 0, nil, ""
		c.log.InfoContext(ctx, "Redis is reachable again")
	case errors.Is(err, context.Canceled): // the caller went away: the next call probes
	default:
		// Log once more if the cause changes, for example from unreachable to denied.
		refused := redis.IsPermissionError(err)
		words := c.explain(err)
		newlyRefused := refused && !redis.IsPermissionError(c.why)
		newExplanation := words != "" && words != c.words
		changed := newlyRefused || newExplanation
		c.until, c.why, c.words = c.now().Add(c.cfg.Open), err, words
		if changed {
			c.logFailure(ctx, refused)
		}
	}
}

func (c *circuit) isOpen() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.open
}

func (c *circuit) trouble() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.why == nil && !c.reached:
		return "not asked yet"
	case c.why == nil:
		return ""
	case redis.IsPermissionError(c.why):
		return "refused: " + c.why.Error()
	case c.words != "":
		return "refused: " + c.words
	case c.open:
		return "down"
	default:
		return "no answer to the last call (" + c.why.Error() + ")"
	}
}
