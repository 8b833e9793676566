package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/google/uuid"
	"github.com/spf13/cobra"

	"dedupledger/internal/program/command/admin"
	"dedupledger/ledger"
)

// retireGC keeps the comparison of a mirror below 150 MB resident.
func retireGC() gcPolicy { return gcPolicy{percent: 100, minLimit: 80 << 20, headroom: 1.25} }

func newTopicsRetire(p *program) *cobra.Command {
	s := &adminCommand{p: p}
	var assume string
	var all bool
	var r admin.Retirement
	c := &cobra.Command{
		Use:   "retire RAW@TOPIC-ID | --all",
		Short: "close the positions of a deleted, recreated or removed raw topic",
		Long: "Closes the positions of a raw or intake topic, by its ID from dedup_position.topic_id. Messages that\n" +
			"were registered but not committed are listed and recorded as a gap: their next copy is NEW.\n" +
			"Committed messages stay registered. Fails if the topic exists and is still configured or consumed.\n" +
			"Intake files whose parts may have vanished with a raw topic become a gap too: send them again, and dismiss it.\n" +
			"On a mirror, the filter and the split stage then start after the records that the old cluster has processed.\n" +
			"--all retires each of the group's replaced topics, as after a failover. It checks all before it retires any, and can be repeated.\n" +
			"Fails if the outputs are newer than the database, unless --recover is given.\nNeeds kafka.brokers and postgres.url.",
		Example: "  dedup topics retire --all --reason 'INC-80: site lost' -c /etc/dedup.yaml\n" +
			"  dedup topics retire raw-ingest.as2@5f0c2b8e-3f0a-4b53-9c1e-0d7a64c1f2aa --reason 'moved to the new cluster' -c /etc/dedup.yaml",
		Args: arguments(cobra.MaximumNArgs(1)),
		RunE: func(c *cobra.Command, args []string) (err error) {
			if all == (len(args) == 1) {
				return usage(c, errors.New("write either RAW@TOPIC-ID or --all"))
			}
			if r.Assume, err = parseAssumption(assume); err != nil {
				return usage(c, err)
			}

			retire := (*admin.Stores).RetireAll
			if !all {
				retire = (*admin.Stores).Retire
				r.Topic, r.ID, err = parseTopicWithID(args[0])
				if err != nil {
					return usage(c, err)
				}
			}
			return s.run(c, func(ctx context.Context, st *admin.Stores, o admin.Order) (*admin.Report, error) {
				ctx, stop := context.WithCancel(ctx)
				defer stop()
				go paceCollector(ctx, retireGC())
				return retire(st, ctx, o, r)
			})
		},
	}
	c.Flags().BoolVar(&all, "all", false, "retire every raw and intake topic that has been replaced, as after a failover")
	assumeFlag(c, &assume)
	c.Flags().BoolVar(&r.Recover, "recover", false, "if the database is older than the outputs, first recover its keys from them")
	c.Flags().BoolVar(&r.AcceptGap, "accept-gap", false, "after a restore, go on without the keys of outputs that retention has deleted")
	c.Flags().BoolVar(&r.JudgeAgain, "judge-again", false, "start a mirror at a record without an output, although delivered records follow it")
	s.flags(c)
	return c
}

// parseTopicWithID reads RAW@TOPIC-ID.
func parseTopicWithID(arg string) (string, ledger.TopicID, error) {
	topic, text, found := strings.Cut(arg, "@")
	id, err := uuid.Parse(text)
	if !found || topic == "" || err != nil {
		return "", ledger.TopicID{}, fmt.Errorf("%q: write RAW@TOPIC-ID, with the ID from dedup_position.topic_id", arg)
	}
	return topic, ledger.TopicID(id), nil
}
