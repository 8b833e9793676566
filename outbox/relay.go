package outbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/internal/library"
)

const maxRetryAfter = 24 * time.Hour

// RelayConfig configures a [Relay]. All fields are optional.
type RelayConfig struct {
	// Partners limits the relay to these partners, so each transport can have its own.
	Partners []string
	// Workers is the number of concurrent sends. The default is 100.
	Workers int
	// PartnerWorkers is the most that one partner may occupy. The default is a quarter.
	PartnerWorkers int
	// Lease is how long an attempt excludes other relays. A send is cancelled after three
	// quarters of it. The default is a minute.
	Lease time.Duration
	// MaxAttempts includes resends for a missing receipt. The default is 25.
	MaxAttempts int
	// The wait after a failure doubles from MinBackoff (1 s) to MaxBackoff (1 h).
	MinBackoff, MaxBackoff time.Duration
	// PollInterval is how often an idle relay looks for work. The default is 200 ms.
	PollInterval time.Duration
	// Logger defaults to [slog.Default].
	Logger *slog.Logger
	// Registerer receives the metrics. Relays that share one need distinct labels; see
	// [prometheus.WrapRegistererWith].
	Registerer prometheus.Registerer
}

// Relay sends stored messages. Any number of relays may share an outbox.
type Relay struct {
	pool    *pgxpool.Pool
	sender  Sender
	config  RelayConfig
	metrics *metrics
}

// NewRelay checks the configuration and registers the metrics.
func NewRelay(pool *pgxpool.Pool, sender Sender, c RelayConfig) (*Relay, error) {
	if pool == nil || sender == nil {
		return nil, fmt.Errorf("%w: a relay needs a pool and a sender", ErrInvalid)
	}
	if min(c.Workers, c.PartnerWorkers, c.MaxAttempts) < 0 || min(c.Lease, c.MinBackoff, c.MaxBackoff, c.PollInterval) < 0 {
		return nil, fmt.Errorf("%w: workers, attempts and durations must not be negative", ErrInvalid)
	}
	if len(c.Partners) == 0 {
		c.Partners = nil
	}
	c.Workers = cmp.Or(c.Workers, 100)
	c.PartnerWorkers = cmp.Or(c.PartnerWorkers, max(1, c.Workers/4))
	c.Lease = cmp.Or(c.Lease, time.Minute)
	c.MaxAttempts = cmp.Or(c.MaxAttempts, 25)
	c.MinBackoff = cmp.Or(c.MinBackoff, time.Second)
	c.MaxBackoff = cmp.Or(c.MaxBackoff, time.Hour)
	c.PollInterval = cmp.Or(c.PollInterval, 200*time.Millisecond)
	c.Logger = cmp.Or(c.Logger, slog.Default())
	r := &Relay{pool: pool, sender: sender, config: c, metrics: newMetrics(pool)}
	if c.Registerer != nil {
		if err := c.Registerer.Register(r.metrics); err != nil {
			return nil, fmt.Errorf("outbox: registering metrics: %w", err)
		}
	}
	return r, nil
}

// Run sends until ctx ends, and then finishes the sends in progress. It waits out
// database failures, except for [ErrNotMigrated].
func (r *Relay) Run(ctx context.Context) error {
	d := newDispatcher(r)
	for failures := 0; ctx.Err() == nil; {
		wait := r.config.PollInterval
		switch _, err := d.step(ctx); {
		case errors.Is(err, ErrNotMigrated):
			return errors.Join(err, d.finish(ctx))
		case err != nil:
			failures++
			wait = library.Backoff(failures, wait, queryTimeout)
			r.config.Logger.Error("outbox query failed; retrying", "error", err)
		default:
			failures = 0
		}
		d.await(ctx, wait)
	}
	return d.finish(ctx)
}

// Drain sends until nothing is due. Messages may still await a back-off or a receipt.
func (r *Relay) Drain(ctx context.Context) error {
	d := newDispatcher(r)
	for ctx.Err() == nil {
		if idle, err := d.step(ctx); err != nil || idle {
			return errors.Join(err, d.finish(ctx))
		}
		d.await(ctx, r.config.PollInterval)
	}
	return errors.Join(ctx.Err(), d.finish(ctx))
}

// attempt sends one message and decides its next status.
func (r *Relay) attempt(ctx context.Context, l *lease) outcome {
	o := outcome{id: l.ID, partner: l.Partner, token: l.Attempt, status: Sent}
	err := r.send(ctx, &l.Delivery)
	if err == nil {
		r.metrics.sent.Inc()
		return o
	}
	r.metrics.failed.Inc()
	failure, ok := errors.AsType[*SendError](err)
	if !ok {
		failure = &SendError{}
	}
	o.status, o.code = Pending, library.Code(failure.Code, "send.failed")
	if errors.Is(err, context.DeadlineExceeded) {
		o.code = "send.timeout"
	}
	if failure.Permanent || l.AttemptsUsed >= r.config.MaxAttempts {
		o.status = Dead
	}
	o.wait = max(library.Backoff(l.AttemptsUsed, r.config.MinBackoff, r.config.MaxBackoff), min(failure.RetryAfter, maxRetryAfter))
	r.config.Logger.Warn("outbox send failed", "id", o.id, "partner", o.partner, "attempt", o.token, "code", o.code, "status", o.status)
	r.config.Logger.Debug("outbox send error", "id", o.id, "error", err)
	return o
}

func (r *Relay) send(ctx context.Context, d *Delivery) (err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), r.config.Lease/4*3)
	defer cancel()
	defer func() {
		if v := recover(); v != nil {
			err = &SendError{Code: "send.panic", Err: fmt.Errorf("%v\n%s", v, debug.Stack())}
		}
	}()
	return r.sender.Send(ctx, d)
}
