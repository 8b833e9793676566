package cli

import (
	"github.com/spf13/cobra"

	"dedupledger/internal/feature/watch/health"
)

func newHealthcheck(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "healthcheck",
		Short: "check that the local filter or API server is ready",
		Long: "Requests /readyz from the local `dedup run` or `dedup serve` with the same configuration. Exits with\n" +
			"0 if it is ready; otherwise prints the reasons and exits with 1. Use it as the container health\n" +
			"check: the image has no shell.",
		Example:     "  dedup healthcheck -c /etc/dedup.yaml",
		Annotations: map[string]string{heading: underRun, opens: opensAll},
		Args:        arguments(cobra.NoArgs),
		RunE: func(c *cobra.Command, _ []string) error {
			cfg, err := p.load("http.ops_listen") // has a default, so no setting is required
			if err != nil {
				return err
			}
			return health.Check(c.Context(), cfg)
		},
	}
}
