package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/spf13/cobra"

	"dedupledger/internal/program/httpserver"
	"dedupledger/outbox"
)

// relayGC keeps a relay below 256 MB resident with payloads of the largest size.
func relayGC() gcPolicy { return gcPolicy{percent: 100, minLimit: 128 << 20, headroom: 1.1} }

// outboxRelay holds the flags of `dedup outbox relay`.
type outboxRelay struct {
	*program
	config           outbox.RelayConfig
	sender           outboxSender
	listen           string
	once             bool
	attempts, failed atomic.Int64
}

func (o *outboxCommands) relay() *cobra.Command {
	r := &outboxRelay{program: o.program}
	c := &cobra.Command{
		Use:   "relay",
		Short: "send stored messages to Kafka, URLs or directories",
		Long: "Sends each partner's messages to the destination in its agreement. With --topic, --url or --dir, it instead\n" +
			"takes the partners that have this destination or none. Any number of relays can run at once. Topics use the\n" +
			"kafka settings.",
		Example: "  DEDUP_KAFKA_BROKERS=kafka:9092 dedup outbox relay --listen :9464\n" +
			"  dedup outbox relay --partner globex --dir /srv/globex --suffix .edi --once",
		Args: arguments(cobra.MatchAll(cobra.NoArgs, func(*cobra.Command, []string) error { return r.sender.checkFlags() })),
		RunE: o.connected(r.run),
	}
	f := c.Flags()
	f.SortFlags = false
	destinationFlags(c, &r.sender.own)
	f.StringVar(&r.sender.authorizationFile, "authorization-file", "", "`FILE` with the value of the Authorization header for --url, read for each request")
	f.StringVar(&r.sender.authorizationDir, "authorization-dir", "", "`DIRECTORY` with such a file for each partner that needs one, named as the partner")
	f.StringSliceVar(&r.config.Partners, "partner", nil, "only this `PARTNER`; repeatable (default all)")
	f.IntVar(&r.config.Workers, "workers", 0, "concurrent sends (default 100)")
	f.IntVar(&r.config.PartnerWorkers, "partner-workers", 0, "concurrent sends to one partner (default a quarter of --workers)")
	f.IntVar(&r.config.MaxAttempts, "max-attempts", 0, "attempts before a message is dead; probes of a paused partner do not count (default 25)")
	f.Func("lease", "another relay takes over a send after this `DURATION` (default 1m)", durationInto(&r.config.Lease))
	f.Func("min-backoff", "`DURATION` of the wait after the first failure (default 1s)", durationInto(&r.config.MinBackoff))
	f.Func("max-backoff", "`DURATION` of the longest wait (default 24h)", durationInto(&r.config.MaxBackoff))
	f.StringVar(&r.listen, "listen", "", "serve /metrics, /healthz and /readyz at this `host:port`")
	f.BoolVar(&r.once, "once", false, "exit when nothing is due; the exit code is 1 if a send failed, or a partner is paused or has no destination")
	return c
}

func (r *outboxRelay) run(c *cobra.Command, pool *pgxpool.Pool, _ []string) error {
	required := "log.level" // has a default, so nothing is required
	if r.sender.own.Topic != "" {
		required = "kafka.brokers"
	}
	cfg, err := r.load(required)
	if err != nil {
		return err
	}
	if err := checkScope(cfg, r.sender.own, r.config.Partners...); err != nil {
		return usage(c, err)
	}
	ctx, cancel := context.WithCancel(c.Context())
	defer cancel()
	go paceCollector(ctx, relayGC())
	defer r.sender.close()
	if err := r.sender.open(ctx, cfg); err != nil {
		return err
	}
	registry := prometheus.NewRegistry()
	r.config.Logger, r.config.Registerer = r.logger(cfg), registry
	r.config.Destination, r.config.Routed = r.sender.own, r.sender.own.String() == ""
	relay, err := outbox.NewRelay(pool, outbox.SenderFunc(r.send), r.config)
	if err != nil {
		return err
	}
	if err := r.checkPartners(c, pool, relay); err != nil {
		return err
	}
	if r.listen != "" {
		server, err := serveMetrics(r.listen, registry, relay.Ping)
		if err != nil {
			return err
		}
		defer func() { _ = server.Close() }()
	}
	r.config.Logger.Info("outbox relay started")
	if r.once {
		return r.drain(ctx, pool, relay)
	}
	return relay.Run(ctx)
}

// checkPartners refuses flags with which the relay would idle unnoticed.
func (r *outboxRelay) checkPartners(c *cobra.Command, pool *pgxpool.Pool, relay *outbox.Relay) error {
	for _, partner := range r.config.Partners {
		a, err := outbox.GetAgreement(c.Context(), pool, partner)
		switch {
		case err != nil:
			return err
		case relay.Serves(a):
		case r.config.Routed:
			return usage(c, fmt.Errorf("partner %s has no destination; set one with dedup outbox agree", partner))
		default:
			return usage(c, fmt.Errorf("partner %s has another destination, %q", partner, a.Destination))
		}
	}
	if !r.config.Routed {
		return nil
	}
	ctx, cancel := context.WithTimeout(c.Context(), outboxPingTimeout)
	defer cancel()
	partners, _ := outbox.ListPartners(ctx, pool) // the relay reports a failure, and waits it out
	if len(partners) > 0 && !slices.ContainsFunc(partners, func(p outbox.PartnerState) bool { return relay.Serves(p.Agreement) }) {
		return usage(c, errors.New("no agreement has a destination; set one with dedup outbox agree, or give exactly one of --topic, --url and --dir"))
	}
	return nil
}

func (r *outboxRelay) send(ctx context.Context, d *outbox.Delivery) error {
	err := r.sender.send(ctx, d)
	if err != nil {
		r.failed.Add(1)
	}
	if n := r.attempts.Add(1); r.once && n%1000 == 0 {
		r.config.Logger.Info("outbox relay is draining", "attempts", n)
	}
	return err
}

func (r *outboxRelay) drain(ctx context.Context, pool *pgxpool.Pool, relay *outbox.Relay) error {
	if err := relay.Drain(ctx); err != nil {
		return err
	}
	var problems []string
	if r.failed.Load() > 0 {
		problems = append(problems, fmt.Sprintf("%d of %d attempts failed; see dedup outbox list", r.failed.Load(), r.attempts.Load()))
	}
	partners, err := outbox.ListPartners(ctx, pool)
	if err != nil {
		return err
	}
	for _, p := range partners {
		switch {
		case !p.Pending:
		case relay.Serves(p.Agreement) && p.PausedUntil != nil:
			problems = append(problems, fmt.Sprintf("partner %s is paused after %s", p.Partner, cmp.Or(p.Failure, "a failure")))
		case r.config.Routed && len(r.config.Partners) == 0 && !relay.Serves(p.Agreement):
			problems = append(problems, fmt.Sprintf("partner %s has messages but no destination", p.Partner))
		}
	}
	if len(problems) > 0 {
		return errors.New(strings.Join(problems, "\n"))
	}
	r.progress("sent %d", r.attempts.Load())
	return nil
}

// serveMetrics serves --listen. /readyz leaves destinations out: their outage is no reason to replace the process.
func serveMetrics(address string, registry *prometheus.Registry, pingOutbox func(context.Context) error) (*http.Server, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, fmt.Errorf("--listen: %w", err)
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, request *http.Request) {
		ctx, cancel := context.WithTimeout(request.Context(), outboxPingTimeout)
		defer cancel()
		if pingOutbox != nil && pingOutbox(ctx) != nil {
			http.Error(w, "the outbox cannot be read", http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ok")
	})
	server := httpserver.New(mux)
	go func() { _ = server.Serve(listener) }() // ends with Close
	return server, nil
}
