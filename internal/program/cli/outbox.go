package cli

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/spf13/cobra"

	"dedupledger/internal/base/setting"
	"dedupledger/outbox"
)

// outboxPingTimeout ends the wait for a server that accepts connections but does not answer.
const outboxPingTimeout = 5 * time.Second

// outboxCommands holds what the subcommands of `dedup outbox` share.
type outboxCommands struct {
	*program
	database string
}

func newOutbox(p *program) *cobra.Command {
	o := &outboxCommands{program: p}
	c := withSubcommands(&cobra.Command{
		Use:         "outbox migrate|agree|agreements|relay|list|ack|retry|dismiss|cancel|purge|skip",
		Short:       "send and manage the messages in a sender's outbox",
		Long:        "Works on the outbox in a sending service's own database. It needs neither the filter nor the ledger.",
		Example:     "  DEDUP_OUTBOX_URL=postgres://shop@db/shop dedup outbox list",
		Annotations: map[string]string{heading: underRun, opens: opensAll},
	}, o.migrate(), o.agree(), o.agreements(), o.relay(), o.list(), o.ack(), o.retry(), o.dismiss(), o.cancel(), o.purge(), o.skip())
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
		if !strings.Contains(address, "default_query_exec_mode") { // named statements fail behind PgBouncer
			settings.ConnConfig.DefaultQueryExecMode = pgx.QueryExecModeExec
		}
		settings.PingTimeout = cmp.Or(settings.PingTimeout, outboxPingTimeout)
		settings.ConnConfig.ConnectTimeout = cmp.Or(settings.ConnConfig.ConnectTimeout, 2*outboxPingTimeout)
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

// durationInto parses a flag in the configuration's duration syntax, which has days.
func durationInto(d *time.Duration) func(string) error {
	return func(text string) (err error) {
		*d, err = setting.Duration(text)
		return err
	}
}
