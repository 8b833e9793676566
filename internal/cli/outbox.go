package cli

import (
	"errors"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/spf13/cobra"

	"dedupledger/internal/setting"
	"dedupledger/outbox"
)

// outboxCommands holds what the subcommands of `dedup outbox` share.
type outboxCommands struct {
	*program
	database string
}

func newOutbox(p *program) *cobra.Command {
	o := &outboxCommands{program: p}
	c := &cobra.Command{
		Use:         "outbox migrate|agree|relay|list|ack|retry|purge",
		Short:       "send and manage the messages in a sender's outbox",
		Long:        "Works on the outbox in a sending service's own database. It needs neither the filter nor the ledger.",
		Example:     "  DEDUP_OUTBOX_URL=postgres://shop@db/shop dedup outbox list",
		Annotations: map[string]string{heading: underRun, opens: opensAll},
		Args:        noArguments,
		RunE:        needsCommand,

		DisableFlagsInUseLine: true,
	}
	c.AddCommand(o.migrate(), o.agree(), o.relay(), o.list(), o.ack(), o.retry(), o.purge())
	for _, sub := range c.Commands() {
		sub.Flags().StringVar(&o.database, "database", "", "PostgreSQL `URL` of the sender's database (DEDUP_OUTBOX_URL)")
	}
	return c
}

// connected runs a subcommand with a pool on the sender's database.
func (o *outboxCommands) connected(run func(*cobra.Command, *pgxpool.Pool, []string) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		address := o.orVariable(o.database, "DEDUP_OUTBOX_URL")
		if address == "" {
			return usage(c, errors.New("name the sender's database with --database or DEDUP_OUTBOX_URL"))
		}
		settings, err := pgxpool.ParseConfig(address)
		if err != nil { // its text could quote the password
			return usage(c, errors.New("the database URL is malformed or names an unreadable file; write postgres://user@host/database"))
		}
		pool, err := pgxpool.NewWithConfig(c.Context(), settings)
		if err != nil {
			return err
		}
		defer pool.Close()
		if err = run(c, pool, args); errors.Is(err, outbox.ErrInvalid) {
			return usage(c, err)
		}
		return err
	}
}

func (o *outboxCommands) migrate() *cobra.Command {
	return &cobra.Command{
		Use:     "migrate",
		Short:   "create or upgrade the outbox tables and functions",
		Example: "  dedup outbox migrate --database postgres://shop@db/shop",
		Args:    arguments(cobra.NoArgs),
		RunE: o.connected(func(c *cobra.Command, pool *pgxpool.Pool, _ []string) error {
			err := outbox.Migrate(c.Context(), pool)
			if err == nil {
				o.progress("the outbox schema is up to date")
			}
			return err
		}),
	}
}

func (o *outboxCommands) agree() *cobra.Command {
	var a outbox.Agreement
	c := &cobra.Command{
		Use:     "agree PARTNER",
		Short:   "create or replace a partner's agreement; omitted flags get their defaults",
		Example: "  dedup outbox agree globex --envelope x12 --counter-start 4712 --receipt-timeout 4h",
		Args:    arguments(cobra.ExactArgs(1)),
		RunE: o.connected(func(c *cobra.Command, pool *pgxpool.Pool, args []string) error {
			a.Partner = args[0]
			return outbox.SetAgreement(c.Context(), pool, a)
		}),
	}
	f := c.Flags()
	f.StringVar((*string)(&a.Envelope), "envelope", "none", "`ENVELOPE` that carries the key: none, edifact, x12, as2, as4 or http")
	f.StringVar(&a.KeyFormat, "key-format", "", "`TEXT` with {type}, {date}, {yymmdd}, {counter} or {uuid} (default {counter} for edifact and x12, else {uuid})")
	f.IntVar(&a.CounterDigits, "counter-digits", 0, "width of {counter} (default 9)")
	f.Int64Var(&a.CounterStart, "counter-start", 0, "lowest counter value (default 1)")
	f.IntVar(&a.MaxLength, "max-length", 0, "longest key that the partner accepts (default 100)")
	f.Func("window", "keys stay unique for this `DURATION` (default 90d)", durationInto(&a.Window))
	f.Func("receipt-timeout", "resend after this `DURATION` without a receipt (default: expect none)", durationInto(&a.ReceiptTimeout))
	f.BoolVar(&a.Ordered, "ordered", false, "hold each message until the earlier ones have finished")
	return c
}

// durationInto parses a flag in the configuration's duration syntax, which has days.
func durationInto(d *time.Duration) func(string) error {
	return func(text string) (err error) {
		*d, err = setting.Duration(text)
		return err
	}
}
