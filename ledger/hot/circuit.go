package hot

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/sony/gobreaker/v2"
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
	breaker *gobreaker.TwoStepCircuitBreaker[struct{}] // it calls note, trips and changed under its own lock
	cfg     Circuit
	// patience is how long calls must have failed, because one short pause of Redis or of this
	// process fails all that are under way.
	patience time.Duration
	log      *slog.Logger
	// explain returns advice for a connection error, or "".
	explain func(error) string

	mu      sync.Mutex
	grant   string    // command that grants the required ACLs
	reached bool      // a call has succeeded
	why     error     // the last failure, while there is no success after it
	since   time.Time // of the first such failure
	words   string    // advice for why, or ""
	logged  string    // the cause that was logged last
}

func newCircuit(cfg *Config) *circuit {
	c := &circuit{cfg: cfg.Circuit, log: cfg.Log, explain: cfg.Explain, grant: cfg.grant(cfg.tagged())}
	// As long as the other failures would take one after the other.
	c.patience = min(time.Duration(c.cfg.Errors-1)*cfg.Timeout, time.Second)
	c.breaker = gobreaker.NewTwoStepCircuitBreaker[struct{}](gobreaker.Settings{
		Timeout: c.cfg.Open, IsSuccessful: c.note, ReadyToTrip: c.trips, OnStateChange: c.changed,
		IsExcluded: func(err error) bool { return errors.Is(err, context.Canceled) },
	})
	return c
}

// allow says whether a call may be made. Each allowed call ends with done.
func (c *circuit) allow() (done func(error), ok bool) {
	done, err := c.breaker.Allow()
	return done, err == nil
}

func (c *circuit) note(err error) (succeeded bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.why == nil {
		c.since = time.Now()
	}
	c.why = err
	if err == nil {
		c.reached = true
		return true
	}
	c.words = c.explain(err)
	return false
}

// trips opens the circuit at once for a denied command, because that will recur.
func (c *circuit) trips(counts gobreaker.Counts) bool {
	return redis.IsPermissionError(c.why) || int(counts.ConsecutiveFailures) >= c.cfg.Errors && time.Since(c.since) >= c.patience
}

// changed logs an outage once, and again if its cause changes, for example from unreachable to denied.
func (c *circuit) changed(_ string, from, to gobreaker.State) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch cause := c.refusal(); {
	case to == gobreaker.StateClosed:
		c.log.Info("Redis is reachable again")
	case to == gobreaker.StateHalfOpen:
	case from == gobreaker.StateClosed, cause != "" && cause != c.logged:
		c.logged = cause
		c.logFailure()
	}
}

// refusal names the kind of the last failure, if Redis has answered at all.
func (c *circuit) refusal() string {
	if redis.IsPermissionError(c.why) {
		return "denied"
	}
	return c.words
}

// timedOut covers the wait for a free connection, dialling and the login as well as the command.
func timedOut(err error) bool {
	timeout, is := errors.AsType[net.Error](err)
	return (is && timeout.Timeout()) || errors.Is(err, redis.ErrPoolTimeout)
}

func (c *circuit) logFailure() {
	switch {
	case redis.IsPermissionError(c.why):
		c.log.Warn("Redis denied a command to this user; continuing without the cache", "error", c.why, "grant", c.grant)
	case c.words != "":
		c.log.Warn("Redis refuses the connection; continuing without the cache", "why", c.words, "error", c.why)
	case timedOut(c.why):
		c.log.Warn("no call to Redis ends within redis.timeout, which includes waiting in this process; continuing without the cache",
			"for", time.Since(c.since), "error", c.why)
	default:
		c.log.Warn("Redis is unreachable; continuing without the cache", "error", c.why)
	}
}

func (c *circuit) isOpen() bool { return c.breaker.State() != gobreaker.StateClosed }

func (c *circuit) trouble() string {
	open := c.isOpen() // the breaker's lock comes first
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
	case open:
		return "down"
	default:
		return "no answer to the last call (" + c.why.Error() + ")"
	}
}
