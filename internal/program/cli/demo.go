package cli

import (
	"github.com/spf13/cobra"

	"dedupledger/internal/program/command/files"
)

func newDemo(p *program) *cobra.Command {
	var exit, lenient bool
	var order files.Order
	c := &cobra.Command{
		Use:   "demo [PATH...] [--exit]",
		Short: "show verdicts and crash recovery on temporary local services",
		Long: "Starts a fake Kafka, a fake Redis, a real PostgreSQL and the filter. Sends EDI messages, kills the filter,\n" +
			"resets its group offsets, stops Redis, and checks the output of every message.\n\n" +
			"With files or folders, it filters those instead, and ends on the console with their review queue.\n\n" +
			"PostgreSQL is a new database on the server in DEDUP_TEST_POSTGRES, or else a temporary server run from\n" +
			"installed binaries, or else from binaries that are downloaded once. No other configuration is read.\n" +
			"The demo runs until Ctrl-C and then removes its data. A build with the nodemo tag cannot run it.",
		Example:     "  dedup demo --exit\n  dedup demo ./inbox",
		Annotations: map[string]string{heading: underAlso, opens: opensNone},
		RunE: func(c *cobra.Command, names []string) (err error) {
			var listing *files.Listing
			if len(names) > 0 {
				if listing, err = p.listFiles(c, names, order, newStepBar(p)); err != nil {
					return err
				}
			} else if err := refuseFlags(c, "is for files", "order", "lenient"); err != nil {
				return usage(c, err)
			}
			return p.runDemo(c.Context(), listing, lenient, exit)
		},
	}
	c.Flags().BoolVar(&exit, "exit", false, "exit after the last part, with code 1 if a part failed")
	c.Flags().Var(&order, "order", orderUsage)
	c.Flags().BoolVar(&lenient, "lenient", false, lenientUsage)
	return c
}
