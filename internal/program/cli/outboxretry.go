package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/spf13/cobra"

	"dedupledger/outbox"
)

// rejectionFlags select a partner's rejected messages in bulk.
type rejectionFlags struct {
	all  bool
	code string
}

func (f *rejectionFlags) add(c *cobra.Command) {
	c.Flags().BoolVar(&f.all, "rejected", false, "all rejected messages of the partner that are not dismissed")
	c.Flags().StringVar(&f.code, "code", "", "with --rejected, only those with this `CODE`")
	c.Args = arguments(cobra.MatchAll(cobra.RangeArgs(1, 2), func(c *cobra.Command, args []string) error {
		if f.all && len(args) > 1 || c.Flags().Changed("code") && (!f.all || f.code == "") {
			return errors.New("--rejected does not go with KEY, and --code needs --rejected and a value")
		}
		return nil
	}))
}

func (f *rejectionFlags) selection(args []string) outbox.Rejections {
	return outbox.Rejections{Partner: args[0], Key: cmp.Or(args[1:]...), Code: f.code}
}

func noRejections(r outbox.Rejections) error {
	return fmt.Errorf("partner %q has no such rejected message that is not dismissed; see dedup outbox list --status rejected", r.Partner)
}

func (o *outboxCommands) retry() *cobra.Command {
	var flags rejectionFlags
	c := &cobra.Command{
		Use:   "retry PARTNER [KEY]",
		Short: "end a partner's pause; resend its dead or rejected messages, or the one with KEY",
		Long: "Without KEY or --rejected, it resends the dead messages. Before --rejected, dismiss the messages that were\n" +
			"replaced by new ones, or the partner gets both.",
		Example: "  dedup outbox retry globex\n  dedup outbox retry globex --rejected --code mdn.unknown-trading-partner",
		RunE: o.connected(func(c *cobra.Command, pool *pgxpool.Pool, args []string) error {
			if _, err := outbox.GetAgreement(c.Context(), pool, args[0]); err != nil {
				return err
			}
			if flags.all {
				return o.retryRejected(c.Context(), pool, flags.selection(args))
			}
			return o.retryDead(c.Context(), pool, args[0], cmp.Or(args[1:]...))
		}),
	}
	flags.add(c)
	return c
}

func (o *outboxCommands) retryDead(ctx context.Context, pool *pgxpool.Pool, partner, key string) error {
	rejected, err := outbox.CountRejected(ctx, pool, outbox.Rejections{Partner: partner})
	if err != nil {
		return err
	}
	n, err := outbox.Retry(ctx, pool, partner, key)
	switch {
	case err != nil:
		return err
	case n == 0 && key != "":
		return fmt.Errorf("partner %q has no dead, rejected or cancelled message with the key %q", partner, key)
	case n == 0:
		o.progress("partner %s has no dead messages; its pause and back-off, if any, have ended", partner)
	}
	if key == "" && rejected > 0 {
		defer o.note("Rejected messages were not retried: add --rejected for those %d.", rejected)
	}
	return o.report("retried", n)
}

func (o *outboxCommands) retryRejected(ctx context.Context, pool *pgxpool.Pool, r outbox.Rejections) error {
	selected, err := outbox.CountRejected(ctx, pool, r)
	if err != nil || selected == 0 {
		return cmp.Or(err, noRejections(r))
	}
	n, err := outbox.RetryRejected(ctx, pool, r)
	if err != nil {
		return err
	}
	if err := o.report("retried", n); err != nil || n >= selected {
		return err
	}
	return fmt.Errorf("%d were not retried, because the partner may have accepted a part or later messages have their keys; "+
		"see dedup outbox list --status rejected, put what is missing under new intentions, and dismiss them", selected-n)
}

func (o *outboxCommands) dismiss() *cobra.Command {
	var flags rejectionFlags
	c := &cobra.Command{
		Use:     "dismiss PARTNER [KEY]",
		Short:   "record that a rejected message has been dealt with",
		Long:    "It stays rejected, but raises no alert, is left out of 'retry --rejected', and is purged after its window.",
		Example: "  dedup outbox dismiss globex 000004712\n  dedup outbox dismiss globex --rejected --code 997.r",
		RunE: o.connected(func(c *cobra.Command, pool *pgxpool.Pool, args []string) error {
			r := flags.selection(args)
			if r.Key == "" && !flags.all {
				return usage(c, errors.New("give a KEY or --rejected"))
			}
			if _, err := outbox.GetAgreement(c.Context(), pool, r.Partner); err != nil {
				return err
			}
			n, err := outbox.Dismiss(c.Context(), pool, r)
			if err != nil || n == 0 {
				return cmp.Or(err, noRejections(r))
			}
			return o.report("dismissed", n)
		}),
	}
	flags.add(c)
	return c
}
