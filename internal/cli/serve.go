package cli

import (
	"context"

	"github.com/spf13/cobra"

	"dedupledger/internal/app"
)

func newServe(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "serve",
		Short: "the API without the filter",
		Long: "Serves the API at http.listen until SIGTERM or Ctrl-C, then answers the requests in hand. It opens PostgreSQL\n" +
			"and Redis, so it is scaled apart from the filter; Kafka only to read a record that somebody names by its place.\n" +
			"It waits for PostgreSQL and says so; later\n" +
			"/readyz is 503 only when neither PostgreSQL nor Redis answers. While PostgreSQL is away a call that needs it\n" +
			"is answered with 503 and Retry-After, never with a guess.\n\n" +
			"Who may call stands in http.tokens_file (`dedup token new`), without which only loopback is served; http.tls is\n" +
			"for TLS and client certificates. These files are read again when they change.",
		Example:     "  dedup serve -c /etc/dedup.yaml",
		Annotations: map[string]string{heading: underRun, opens: opensAll},
		Args:        arguments(cobra.NoArgs),
		RunE: func(c *cobra.Command, _ []string) error {
			cfg, err := p.load("redis.addrs", "postgres.url", "http.listen")
			if err != nil {
				return err
			}
			ctx, stop := context.WithCancel(c.Context())
			defer stop()
			go paceCollector(ctx)
			return app.Serve(ctx, app.Options{Config: cfg, Version: p.version, Log: p.logger(cfg)})
		},
	}
}
