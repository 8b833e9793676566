package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/google/uuid"
	"github.com/spf13/cobra"

	"dedupledger/internal/program/command/admin"
	"dedupledger/ledger"
)

func newTopicsRetire(p *program) *cobra.Command {
	s := &adminCommand{p: p}
	var assume string
	var r admin.Retirement
	c := &cobra.Command{
		Use:   "retire RAW@TOPIC-ID",
		Short: "close the positions of a deleted, recreated or removed raw topic",
		Long: "Closes the positions of a raw or intake topic, by its ID from dedup_position.topic_id. Messages that\n" +
			"were registered but not committed are listed and recorded as a gap: their next copy is NEW.\n" +
			"Committed messages stay registered. Fails if the topic exists and is still configured or consumed.\n" +
			"Intake files whose parts may have vanished with a raw topic become a gap too: send them again, and dismiss it.\n" +
			"On a mirror, the filter and the split stage then start at the first record whose output is missing.\n" +
			"Fails if the outputs are newer than the database, unless --recover is given.\nNeeds kafka.brokers and postgres.url.",
		Example: "  dedup topics retire raw-ingest.as2@5f0c2b8e-3f0a-4b53-9c1e-0d7a64c1f2aa --reason 'moved to the new cluster' -c /etc/dedup.yaml",
		Args:    arguments(cobra.ExactArgs(1)),
		RunE: func(c *cobra.Command, args []string) error {
			topic, text, found := strings.Cut(args[0], "@")
			id, err := uuid.Parse(text)
			if !found || topic == "" || err != nil {
				return usage(c, fmt.Errorf("%q: write RAW@TOPIC-ID, with the ID from dedup_position.topic_id", args[0]))
			}
			r.Topic, r.ID = topic, ledger.TopicID(id)
			if r.Assume, err = parseAssumption(assume); err != nil {
				return usage(c, err)
			}
			return s.run(c, func(ctx context.Context, st *admin.Stores, o admin.Order) (*admin.Report, error) {
				return st.Retire(ctx, o, r)
			})
		},
	}
	assumeFlag(c, &assume)
	c.Flags().BoolVar(&r.Recover, "recover", false, "if the database is older than the outputs, first recover its keys from them")
	c.Flags().BoolVar(&r.AcceptGap, "accept-gap", false, "with --recover: go on without the keys of outputs that retention has deleted")
	s.flags(c)
	return c
}
