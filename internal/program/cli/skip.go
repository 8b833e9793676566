package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"dedupledger/internal/program/command/admin"
)

func newSkip(p *program) *cobra.Command {
	s := &adminCommand{p: p}
	var to int64
	c := &cobra.Command{
		Use:   "skip RAW/PARTITION --to OFFSET",
		Short: "skip unreadable records and record the gap",
		Long: "Makes a raw or intake partition resume at OFFSET. Uncommitted records before OFFSET never get an output. The\n" +
			"range is recorded in dedup_gap and the action in dedup_action. Messages in the range that were\n" +
			"registered but never committed are listed: their next copy is NEW.\n\n" +
			"The consumer group must be empty or the partition blocked. The group's offset in Kafka is not\n" +
			"changed. Needs kafka.brokers, kafka.group and postgres.url.",
		Example:     "  dedup skip raw-ingest.as2/3 --to 8812 --reason 'batch 8790 is corrupt on disk' -c /etc/dedup.yaml",
		Annotations: map[string]string{heading: underAct, opens: opensAll},
		Args:        arguments(cobra.ExactArgs(1)),
		RunE: func(c *cobra.Command, args []string) error {
			topic, partition, err := parsePartition(args[0])
			switch {
			case err != nil:
				return usage(c, err)
			case !c.Flags().Changed("to"):
				return usage(c, errors.New("--to is missing: give the offset to resume at, as in --to 8812"))
			case to < 0:
				return usage(c, fmt.Errorf("--to %d: write an offset, 0 or more", to))
			}
			return s.run(c, func(ctx context.Context, st *admin.Stores, o admin.Order) (*admin.Report, error) {
				return st.Skip(ctx, o, topic, partition, to)
			})
		},
	}
	c.Flags().Int64Var(&to, "to", 0, "resume at this `OFFSET`")
	s.flags(c)
	return c
}
