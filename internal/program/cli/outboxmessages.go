package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/spf13/cobra"

	"dedupledger/internal/base/table"
	"dedupledger/outbox"
)

func (o *outboxCommands) list() *cobra.Command {
	var f outbox.Filter
	c := &cobra.Command{
		Use:     "list",
		Short:   "list messages, oldest first; -o json adds each attempt",
		Example: "  dedup outbox list --status dead",
		Args:    arguments(cobra.NoArgs),
		RunE: o.connected(func(c *cobra.Command, pool *pgxpool.Pool, _ []string) error {
			if f.Limit < 1 {
				return usage(c, errors.New("--limit must be at least 1"))
			}
			if c.Flags().Changed("unconfirmed") {
				f.Unconfirmed = cmp.Or(f.Unconfirmed, time.Microsecond) // zero would select all
			}
			rows, err := outbox.List(c.Context(), pool, f)
			if err != nil {
				return err
			}
			if len(rows) == 0 && f.Partner != "" { // a misspelt name must not look like an empty queue
				if _, err := outbox.GetAgreement(c.Context(), pool, f.Partner); err != nil {
					return err
				}
			}
			if len(rows) == f.Limit {
				defer o.note("There may be more: add --after %d.", rows[len(rows)-1].ID)
			}
			return o.print(rows, func(w io.Writer) error {
				t := table.New(w, "ID", "CREATED", "PARTNER", "KEY", "STATUS", "ATTEMPTS", "CODE", "INTENTION")
				for _, r := range rows {
					code := cmp.Or(r.Code, "-")
					if r.Dismissed {
						code += " (dismissed)"
					}
					t.Row(r.ID, r.CreatedAt.UTC().Format(time.RFC3339), r.Partner, r.Key, r.Status, r.Attempts, code, escape([]byte(r.Intention), false))
				}
				return t.Flush()
			})
		}),
	}
	c.Flags().StringVar(&f.Partner, "partner", "", "only this `PARTNER`")
	c.Flags().StringVar(&f.Key, "key", "", "only this `KEY`")
	c.Flags().StringVar((*string)(&f.Status), "status", "", "only this `STATUS`: pending, sent, acked, rejected, dead or cancelled")
	c.Flags().Func("unconfirmed", "only interchanges acked for this `DURATION`, but by no 997, 999 or CONTRL for their content", durationInto(&f.Unconfirmed))
	c.Flags().Int64Var(&f.After, "after", 0, "start after this `ID`")
	c.Flags().IntVar(&f.Limit, "limit", defaultRows, "maximum number of `rows`")
	return c
}

func (o *outboxCommands) cancel() *cobra.Command {
	return &cobra.Command{
		Use:     "cancel PARTNER KEY",
		Short:   "withdraw a message before its first attempt",
		Long:    "Its intention stays taken; 'dedup outbox retry PARTNER KEY' sends it after all. To give up on a message\nthat has been attempted, run 'dedup outbox ack PARTNER KEY --reject abandoned'.",
		Example: "  dedup outbox cancel globex 000004712",
		Args:    arguments(cobra.ExactArgs(2)),
		RunE: o.connected(func(c *cobra.Command, pool *pgxpool.Pool, args []string) error {
			if err := outbox.Cancel(c.Context(), pool, args[0], args[1]); err != nil {
				return err
			}
			return o.report("cancelled", args[1])
		}),
	}
}

func (o *outboxCommands) purge() *cobra.Command {
	var age time.Duration
	c := &cobra.Command{
		Use:     "purge",
		Short:   "delete finished messages whose uniqueness window has ended",
		Long:    "Rejected messages stay until they are retried or dismissed.",
		Example: "  dedup outbox purge --older-than 180d",
		Args:    arguments(cobra.NoArgs),
		RunE: o.connected(func(c *cobra.Command, pool *pgxpool.Pool, _ []string) error {
			n, err := outbox.Purge(c.Context(), pool, age, func(n int64) { o.progress("%d deleted so far", n) })
			if err != nil {
				return err
			}
			return o.report("deleted", n)
		}),
	}
	c.Flags().Func("older-than", "also keep messages that finished within this `DURATION`", durationInto(&age))
	return c
}

func (o *outboxCommands) report(name string, value any) error {
	return o.print(map[string]any{name: value}, func(w io.Writer) error {
		_, err := fmt.Fprintln(w, name, value)
		return err
	})
}
