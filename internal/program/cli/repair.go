package cli

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/internal/program/command/admin"
)

func newRepair(p *program) *cobra.Command {
	s := &adminCommand{p: p}
	var assume string
	var resumeAt int64
	var terms admin.Terms
	c := &cobra.Command{
		Use:   "repair [RAW[/PARTITION]]",
		Short: "unblock a partition whose outputs retention has deleted",
		Long: "Unblocks partitions with the reason outputs_gone: the filter must recover from output records that\n" +
			"retention has deleted. --assume states whether those outputs were committed, and --resume-at up to\n" +
			"which record. --accept-gap continues without the records that cannot be recovered. Within 10 seconds,\n" +
			"or at its next start, the filter recovers from the remaining outputs and resumes.\n\n" +
			"Without an argument it checks all partitions. Start with --dry-run. Needs kafka.brokers,\n" +
			"kafka.group, topics and postgres.url.",
		Example:     "  dedup repair --dry-run -c /etc/dedup.yaml\n  dedup repair raw-ingest.as2/3 --assume committed --reason 'clean.as2 was checked: INC-71' -c /etc/dedup.yaml",
		Annotations: map[string]string{heading: underKeep, opens: opensAll},
		Args:        arguments(cobra.MaximumNArgs(1)),
		RunE: func(c *cobra.Command, args []string) (err error) {
			topic, partition := "", int32(-1)
			if len(args) > 0 {
				if topic = args[0]; strings.Contains(topic, "/") {
					if topic, partition, err = parsePartition(topic); err != nil {
						return usage(c, err)
					}
				}
			}
			if terms.Assume, err = parseAssumption(assume); err != nil {
				return usage(c, err)
			}
			if c.Flags().Changed("resume-at") {
				if terms.ResumeAt = &resumeAt; partition < 0 || terms.Assume != admin.AssumeCommitted {
					return usage(c, errors.New("--resume-at needs one partition, such as raw-ingest.as2/3, and --assume committed"))
				}
			}
			return s.run(c, func(ctx context.Context, st *admin.Stores, o admin.Order) (*admin.Report, error) {
				return st.Repair(ctx, o, topic, partition, terms)
			})
		},
	}
	assumeFlag(c, &assume)
	c.Flags().Int64Var(&resumeAt, "resume-at", 0, "with --assume committed: the `OFFSET` of the first raw record that consumers lack")
	c.Flags().BoolVar(&terms.AcceptGap, "accept-gap", false, "continue without the records that cannot be recovered")
	s.flags(c)
	return c
}
