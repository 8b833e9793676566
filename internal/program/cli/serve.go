package cli

import (
	"context"

	"github.com/spf13/cobra"

	"dedupledger/internal/config"
	"dedupledger/internal/program/app"
)

func newServe(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "serve",
		Short: "serve the HTTP API without the filter",
		Long: "Serves the API at http.listen until SIGTERM or Ctrl-C, then finishes the requests in flight. It uses\n" +
			"PostgreSQL and Redis and scales independently of the filter. It uses Kafka only to read a record\n" +
			"requested by topic, partition and offset.\n\n" +
			"At startup it waits for PostgreSQL. After that, /readyz returns 503 only if both PostgreSQL and a\n" +
			"configured Redis are unreachable. While PostgreSQL is down, requests that need it get 503 with\n" +
			"Retry-After.\n\n" +
			"http.tokens_file lists the allowed clients (see `dedup token new`); without it the only token is\n" +
			"the ledger's secret (see `dedup token secret`). http.tls configures TLS and client certificates.\n" +
			"These files are reloaded when they change.",
		Example:     "  dedup serve -c /etc/dedup.yaml",
		Annotations: map[string]string{heading: underRun, opens: opensAll},
		Args:        arguments(cobra.NoArgs),
		RunE: func(c *cobra.Command, _ []string) error {
			cfg, err := p.load(config.RequiredByAPI()...)
			if err != nil {
				return err
			}
			return p.serve(c.Context(), cfg)
		},
	}
}

func (p *program) serve(ctx context.Context, cfg *config.Config) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go paceCollector(ctx, serveGC())
	return app.Serve(ctx, app.Options{Config: cfg, Version: p.version, Log: p.logger(cfg), Terminal: p.terminal(), Reread: p.reread})
}

// reread loads the configuration of a running server again.
func (p *program) reread() (*config.Config, error) {
	cfg, _, err := config.Load(p.file(), p.environ, config.RequiredByAPI()...)
	if err != nil {
		return nil, err
	}
	return cfg, app.ResolvePreset(context.Background(), cfg)
}
