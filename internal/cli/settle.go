package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/user"
	"strconv"
	"strings"

	"github.com/google/uuid"
	"github.com/spf13/cobra"

	"dedupledger/internal/admin"
	"dedupledger/internal/app"
	"dedupledger/ledger"
)

// adminCommand holds what skip, repair, topics adopt and topics retire have in common.
type adminCommand struct {
	p     *program
	order admin.Order
}

// flags adds --reason and --dry-run.
func (s *adminCommand) flags(c *cobra.Command) {
	c.Flags().StringVar(&s.order.Reason, "reason", "", "`WHY` you are doing this; recorded in dedup_action")
	c.Flags().BoolVar(&s.order.DryRun, "dry-run", false, "show what would be done, change nothing")
}

// longReason is the maximum length of --reason in bytes.
const longReason = 1000

func (s *adminCommand) run(c *cobra.Command, do func(context.Context, *admin.Stores, admin.Order) (*admin.Report, error)) error {
	if err := checkReason(c, s.order.Reason, s.order.DryRun); err != nil {
		return err
	}
	cfg, err := s.p.load("kafka.brokers", "postgres.url")
	if err != nil {
		return err
	}
	if s.order.Actor, err = s.p.actor(); err != nil {
		return err
	}
	stores, end, err := app.OpenSettle(c.Context(), cfg, s.p.logger(cfg))
	if err != nil {
		return err
	}
	defer end()
	report, err := do(c.Context(), stores, s.order)
	if err != nil {
		return app.ExplainSettle(cfg, err)
	}
	return s.p.print(report, report.Print)
}

// checkReason requires a reason except in a dry run.
func checkReason(c *cobra.Command, reason string, dryRun bool) error {
	if strings.TrimSpace(reason) == "" && !dryRun {
		return usage(c, errors.New("--reason is missing: say why for the audit log, as in --reason 'batch 8790 is corrupt on disk'"))
	}
	if len(reason) > longReason {
		return usage(c, fmt.Errorf("--reason has %d bytes: write at most %d", len(reason), longReason))
	}
	return nil
}

// actor returns the name for the audit log: DEDUP_ACTOR, or the OS user.
func (p *program) actor() (string, error) {
	if name, _ := p.lookup("DEDUP_ACTOR"); strings.TrimSpace(name) != "" {
		return name, nil
	}
	if u, err := user.Current(); err == nil && u.Username != "" {
		return u.Username, nil
	}
	if uid := os.Getuid(); uid >= 0 {
		return "uid " + strconv.Itoa(uid), nil
	}
	return "", errors.New("cannot determine the operator: set DEDUP_ACTOR to your name")
}

func newSkip(p *program) *cobra.Command {
	s := &adminCommand{p: p}
	var to int64
	c := &cobra.Command{
		Use:   "skip RAW/PARTITION --to OFFSET",
		Short: "skip unreadable records and record the gap",
		Long: "Makes the partition resume at OFFSET. Uncommitted records before OFFSET never get an output. The\n" +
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

func newRepair(p *program) *cobra.Command {
	s := &adminCommand{p: p}
	var assume string
	var terms admin.Terms
	c := &cobra.Command{
		Use:   "repair [RAW[/PARTITION]]",
		Short: "unblock a partition whose outputs retention has deleted",
		Long: "Unblocks partitions with the reason outputs_gone: the filter must recover from output records that\n" +
			"retention has deleted. --assume states whether those outputs were committed. --accept-gap continues\n" +
			"without the records that cannot be recovered. Within 10 seconds, or at its next start, the filter\n" +
			"recovers from the remaining outputs and resumes.\n\n" +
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
			return s.run(c, func(ctx context.Context, st *admin.Stores, o admin.Order) (*admin.Report, error) {
				return st.Repair(ctx, o, topic, partition, terms)
			})
		},
	}
	assumeFlag(c, &assume)
	c.Flags().BoolVar(&terms.AcceptGap, "accept-gap", false, "continue without the records that cannot be recovered")
	s.flags(c)
	return c
}

func newTopicsAdopt(p *program) *cobra.Command {
	s := &adminCommand{p: p}
	c := &cobra.Command{
		Use:   "adopt RAW",
		Short: "move a raw topic's partitions to the configured consumer group",
		Long: "Assigns the raw topic's partitions to the configured group. Use it after changing kafka.group. Fails\n" +
			"while the previous group has members. Needs kafka.brokers, the new kafka.group and postgres.url.",
		Example: "  dedup topics adopt raw-ingest.as2 --reason 'group renamed' -c /etc/dedup.yaml",
		Args:    arguments(cobra.ExactArgs(1)),
		RunE: func(c *cobra.Command, args []string) error {
			return s.run(c, func(ctx context.Context, st *admin.Stores, o admin.Order) (*admin.Report, error) {
				return st.Adopt(ctx, o, args[0])
			})
		},
	}
	s.flags(c)
	return c
}

func newTopicsRetire(p *program) *cobra.Command {
	s := &adminCommand{p: p}
	var assume string
	c := &cobra.Command{
		Use:   "retire RAW@TOPIC-ID",
		Short: "close the positions of a deleted or recreated raw topic",
		Long: "Closes the positions of a deleted topic, given by its ID from dedup_position.topic_id. Messages that\n" +
			"were registered but not committed are listed and recorded as a gap: their next copy is NEW.\n" +
			"Committed messages stay registered. Fails if a topic with that ID exists. Needs kafka.brokers and\n" +
			"postgres.url.",
		Example: "  dedup topics retire raw-ingest.as2@5f0c2b8e-3f0a-4b53-9c1e-0d7a64c1f2aa --reason 'moved to the new cluster' -c /etc/dedup.yaml",
		Args:    arguments(cobra.ExactArgs(1)),
		RunE: func(c *cobra.Command, args []string) error {
			topic, text, found := strings.Cut(args[0], "@")
			id, err := uuid.Parse(text)
			if !found || topic == "" || err != nil {
				return usage(c, fmt.Errorf("%q: write RAW@TOPIC-ID, with the ID from dedup_position.topic_id", args[0]))
			}
			assumed, err := parseAssumption(assume)
			if err != nil {
				return usage(c, err)
			}
			return s.run(c, func(ctx context.Context, st *admin.Stores, o admin.Order) (*admin.Report, error) {
				return st.Retire(ctx, o, topic, ledger.TopicID(id), assumed)
			})
		},
	}
	assumeFlag(c, &assume)
	s.flags(c)
	return c
}

func assumeFlag(c *cobra.Command, assume *string) {
	words := []string{string(admin.AssumeCommitted), string(admin.AssumeAborted)}
	c.Flags().StringVar(assume, "assume", "", "`OUTCOME` (committed or aborted) to assume for records whose outputs were deleted")
	_ = c.RegisterFlagCompletionFunc("assume", cobra.FixedCompletions(words, cobra.ShellCompDirectiveNoFileComp)) // fails only for an undefined flag
}

func parseAssumption(text string) (admin.Assumption, error) {
	switch w := admin.Assumption(text); w {
	case "", admin.AssumeCommitted, admin.AssumeAborted:
		return w, nil
	default:
		return "", fmt.Errorf("--assume %q: write committed or aborted", text)
	}
}

// parsePartition reads RAW/PARTITION.
func parsePartition(text string) (topic string, partition int32, err error) {
	topic, number, found := strings.Cut(text, "/")
	n, err := strconv.ParseInt(number, 10, 32)
	if !found || topic == "" || err != nil || n < 0 {
		return "", 0, fmt.Errorf("%q: write RAW/PARTITION, as in raw-ingest.as2/3", text)
	}
	return topic, int32(n), nil
}
