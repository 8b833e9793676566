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
	c := &cobra.Command{
		Use:   "retire RAW@TOPIC-ID",
		Short: "close the positions of a deleted, recreated or removed raw topic",
		Long: "Closes the positions of a raw or intake topic, by its ID from dedup_position.topic_id. Messages that\n" +
			"were registered but not committed are listed and recorded as a gap: their next copy is NEW.\n" +
			"Committed messages stay registered. Fails if the topic exists and is still configured or consumed.\n" +
			"Intake files whose parts may have vanished with a raw topic become a gap too: send them again, and dismiss it.\nNeeds kafka.brokers and postgres.url.",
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
