package outbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"

	"dedupledger/internal/base/library"
)

const (
	maxRetryAfter = 24 * time.Hour
	// maxPause is the longest time between two probes of a destination that fails.
	maxPause = time.Minute
)

// RelayConfig configures a [Relay]. All fields are optional.
type RelayConfig struct {
	// Partners limits the relay to these partners, so each transport can have its own.
	Partners []string
	// Destination is where a custom sender delivers to. The relay takes the partners that have
	// this URL, directory or topic, and those that have none. The built-in senders set it.
	Destination Destination
	// Routed says that the sender delivers to each [Delivery.Destination], as [Router] does.
	// The relay then takes all partners that have a destination, and no other.
	Routed bool
	// Workers is the number of concurrent sends. The default is 100.
	Workers int
	// PartnerWorkers is the most that one partner may occupy. The default is a quarter.
	PartnerWorkers int
	// Lease is how long an attempt excludes other relays. A send is cancelled after three
	// quarters of it. The default is a minute.
	Lease time.Duration
	// MaxAttempts includes resends for a missing receipt. The default is 25, which lasts
	// about six days with the default back-off.
	MaxAttempts int
	// The wait after a failure doubles from MinBackoff (1 s) to MaxBackoff (24 h). A pause of
	// a partner doubles likewise, up to a minute.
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
	loads   chan struct{} // limits the connections that read large payloads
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
	c.adopt(sender)
	c.Workers = cmp.Or(c.Workers, 100)
	c.PartnerWorkers = cmp.Or(c.PartnerWorkers, max(1, c.Workers/4))
	c.Lease = cmp.Or(c.Lease, time.Minute)
	c.MaxAttempts = cmp.Or(c.MaxAttempts, 25)
	c.MinBackoff = cmp.Or(c.MinBackoff, time.Second)
	c.MaxBackoff = cmp.Or(c.MaxBackoff, 24*time.Hour)
	c.PollInterval = cmp.Or(c.PollInterval, 200*time.Millisecond)
	c.Logger = cmp.Or(c.Logger, slog.Default())
	r := &Relay{pool: pool, sender: sender, config: c, metrics: newMetrics(pool)}
	r.loads = make(chan struct{}, max(1, pool.Config().MaxConns/2))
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
	if err := r.Ping(ctx); errors.Is(err, ErrNotMigrated) {
		return err
	}
	d := newDispatcher(r)
	for failures := 0; ctx.Err() == nil; {
		d.survey(ctx)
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

// Drain sends until nothing is due. Messages may still await a back-off, the end of a pause
// or a receipt.
func (r *Relay) Drain(ctx context.Context) error {
	if err := r.Ping(ctx); err != nil {
		return err
	}
	d := newDispatcher(r)
	d.survey(ctx)
	for ctx.Err() == nil {
		if idle, err := d.step(ctx); err != nil || idle {
			return errors.Join(err, d.finish(ctx))
		}
		d.await(ctx, r.config.PollInterval)
	}
	return errors.Join(ctx.Err(), d.finish(ctx))
}

// Ping checks that the relay can read its outbox.
func (r *Relay) Ping(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	_, err := r.pool.Exec(ctx, `select skip_day from dedup_outbox_agreement limit 1`) // the newest column
	return classify(err)
}
