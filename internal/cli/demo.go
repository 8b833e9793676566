package cli

import "github.com/spf13/cobra"

func newDemo(p *program) *cobra.Command {
	var exit bool
	c := &cobra.Command{
		Use:   "demo [--exit]",
		Short: "show verdicts and crash recovery on temporary local services",
		Long: "Starts a fake Kafka, a fake Redis, a real PostgreSQL and the filter. Sends EDI messages, kills the filter,\n" +
			"resets its group offsets, stops Redis, and checks the output of every message.\n\n" +
			"PostgreSQL is a new database on the server in DEDUP_TEST_POSTGRES, or else a temporary server run from\n" +
			"installed binaries, or else from binaries that are downloaded once. No other configuration is read.\n" +
			"The demo runs until Ctrl-C and then removes its data. A build with the nodemo tag cannot run it.",
		Example:     "  dedup demo --exit",
		Annotations: map[string]string{heading: underAlso, opens: opensNone},
		Args:        arguments(cobra.NoArgs),
		RunE: func(c *cobra.Command, _ []string) error {
			return p.runDemo(c.Context(), exit)
		},
	}
	c.Flags().BoolVar(&exit, "exit", false, "exit after the last part, with code 1 if a part failed")
	return c
}
