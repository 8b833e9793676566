package cli

import (
	"context"
	"io"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/spf13/cobra"

	"dedupledger/internal/base/table"
	"dedupledger/internal/config"
	"dedupledger/internal/core/installation"
	"dedupledger/internal/feature/archive"
	"dedupledger/internal/program/app"
)

func newCopy(p *program) *cobra.Command {
	return withSubcommands(&cobra.Command{
		Use:         "copy declare|promote",
		Short:       "say what a copy of the database is for",
		Long:        "A copy of the database has its original's ledger ID. It either gets its own, or replaces the original.",
		Example:     "  dedup copy declare --reason 'staging, from the dump of 3 March' -c staging.yaml",
		Annotations: map[string]string{heading: underKeep, opens: opensAll},
	}, newCopyDeclare(p), newCopyPromote(p))
}

func newCopyDeclare(p *program) *cobra.Command {
	var o installation.Order
	c := &cobra.Command{
		Use:   "declare",
		Short: "give a staging copy an identity of its own",
		Long: "Gives this database a new ledger ID, so that it shares no receipt, cache entry or archive with its\n" +
			"original. It keeps its keys, and needs a consumer group and topics of its own. Cannot be undone.\n" +
			"Safe to repeat. Needs the schema owner.",
		Example: "  dedup copy declare --reason 'staging, from the dump of 3 March' -c staging.yaml",
	}
	c.Flags().BoolVar(&o.Force, "force", false, "declare a copy that looks like the original, such as a snapshot under the same host name")
	return changeHome(c, p, &o, installation.Declare, "declared a copy")
}

func newCopyPromote(p *program) *cobra.Command {
	var o installation.Order
	c := &cobra.Command{
		Use:   "promote",
		Short: "let a refused database replace its original",
		Long: "Lets this database use the original's receipts, offsets and cache entries. A failover or restore needs\n" +
			"this only if a process asks for it. It fails while the original's filters are running, because two\n" +
			"databases would each accept the same message. Needs the schema owner and kafka.brokers.",
		Example: "  dedup copy promote --reason 'INC-73: restored to a new server'",
	}
	c.Flags().BoolVar(&o.Force, "force", false, "promote without checking that the original's processes have stopped")
	return changeHome(c, p, &o, installation.Promote, "promoted")
}

// changeHome completes a command that changes whose installation the database is.
func changeHome(c *cobra.Command, p *program, o *installation.Order,
	do func(context.Context, *pgx.Conn, *installation.Order) (*installation.Change, error), result string,
) *cobra.Command {
	c.Flags().StringVar(&o.Reason, "reason", "", "`WHY` you are doing this; recorded in dedup_action")
	c.Flags().BoolVar(&o.DryRun, "dry-run", false, "show what would be done, change nothing")
	c.Args = arguments(cobra.NoArgs)
	c.RunE = func(c *cobra.Command, _ []string) error {
		if err := checkReason(c, o.Reason, o.DryRun); err != nil {
			return err
		}
		r, err := onArchive(c, p, func(cfg *config.Config, a *archive.Archive) (*installation.Change, error) {
			return app.ChangeHome(c.Context(), cfg, a, o, do)
		})
		if err != nil {
			return err
		}
		return p.print(r, func(w io.Writer) error {
			said := wouldBe(o.DryRun, result)
			if !r.Changed {
				said = "already " + result
			}
			t := table.New(w, "database", said)
			t.Row("ledger", r.Ledger)
			if r.Original != uuid.Nil {
				t.Row("copy of", r.Original)
				t.Row("releases, redrives and replays cancelled", r.Cancelled)
			}
			return t.Flush()
		})
	}
	return c
}
