package cli

import (
	"github.com/spf13/cobra"

	"dedupledger/internal/app"
)

func newHealthcheck(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "healthcheck",
		Short: "ask the filter or API beside it whether it is ready",
		Long: "Asks /readyz of the `dedup run` or `dedup serve` that runs here with the same configuration, and exits with 0 when it is ready,\n" +
			"with 1 and the reasons when not. It is the health check of a container, whose image has no shell.",
		Example:     "  dedup healthcheck -c /etc/dedup.yaml",
		Annotations: map[string]string{heading: underRun, opens: opensAll},
		Args:        arguments(cobra.NoArgs),
		RunE: func(c *cobra.Command, _ []string) error {
			cfg, err := p.load("http.ops_listen") // of what it asks for, none has to be set
			if err != nil {
				return err
			}
			return app.AskReady(c.Context(), cfg)
		},
	}
}
