package cli

import (
	"context"
	"errors"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"dedupledger/internal/config"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/app"
)

func newRun(p *program) *cobra.Command {
	var (
		leave int
		noAPI bool
	)
	c := &cobra.Command{
		Use:   "run",
		Short: "filter raw topics into clean, duplicates and dead-letter topics",
		Long: "Runs the filter until SIGTERM or Ctrl-C, then finishes the current batch. If http.listen is set, it\n" +
			"also serves the console, the API, /healthz, /readyz and /metrics.\n\n" +
			"It waits for Kafka and PostgreSQL if they are unreachable, and runs without Redis. It exits with 1\n" +
			"on errors that waiting cannot fix: wrong credentials, an outdated schema, a missing Kafka ACL, or\n" +
			"another process with the same processor.slot.\n\n" +
			"A stopped process stays in its consumer group. If it restarts within kafka.session_timeout, it gets\n" +
			"its partitions back without a rebalance. To scale in, send SIGUSR1 first: the process then leaves\n" +
			"the group when it stops, and the others take over at once. `dedup run --leave PID` sends that signal\n" +
			"in containers without a shell.",
		Example: "  dedup run -c /etc/dedup.yaml\n" +
			"  kubectl exec dedup-4 -- /dedup run --leave 1",
		Annotations: map[string]string{heading: underRun, opens: opensAll},
		Args:        arguments(cobra.NoArgs),
		RunE: func(c *cobra.Command, _ []string) error {
			if c.Flags().Changed("leave") {
				return signalLeave(leave)
			}
			cfg, err := p.load(config.ForRun)
			if err != nil {
				return err
			}
			if !cfg.Processor.Enabled {
				if noAPI {
					return usage(c, errors.New("--no-api with processor.enabled: false leaves nothing to run"))
				}
				p.logger(cfg).Info("processor.enabled is false: serving the API without the filter")
				return p.serve(c.Context(), cfg)
			}
			leaving, end := signal.NotifyContext(context.WithoutCancel(c.Context()), syscall.SIGUSR1)
			defer end()
			ctx, stop := context.WithCancel(c.Context())
			defer stop()
			go paceCollector(ctx, filterGC(cfg.Topics.Intake != "" || cfg.Preset == rules.PresetAuto))
			return app.Run(ctx, app.Options{
				Config: cfg, Version: p.version, Log: p.logger(cfg), Terminal: p.terminal(), Reread: p.reread, NoAPI: noAPI, Leaving: leaving.Done(),
			})
		},
	}
	c.Flags().BoolVar(&noAPI, "no-api", false, "serve only /healthz, /readyz and /metrics, not the API")
	c.Flags().IntVar(&leave, "leave", 0, "tell the filter with this `PID` (1 in a container) to leave the group when it next stops, then exit")
	return c
}
