package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/spf13/cobra"

	"dedupledger/internal/base/table"
	"dedupledger/outbox"
)

func (o *outboxCommands) ack() *cobra.Command {
	var code, file string
	c := &cobra.Command{
		Use:   "ack PARTNER KEY | ack [PARTNER] --file FILE",
		Short: "record a partner's receipt",
		Example: "  dedup outbox ack globex --file 997.edi\n  dedup outbox ack globex 000004712\n" +
			"  dedup outbox ack globex 000004713 --reject TA1.022",
		Args: arguments(func(c *cobra.Command, args []string) error {
			switch rejects := c.Flags().Changed("reject"); {
			case rejects && (code == "" || file != ""):
				return errors.New("--reject needs a code, and does not go with --file")
			case file != "":
				return cobra.MaximumNArgs(1)(c, args)
			}
			return cobra.ExactArgs(2)(c, args)
		}),
		RunE: o.connected(func(c *cobra.Command, pool *pgxpool.Pool, args []string) error {
			if file != "" {
				return o.ackFile(c, pool, cmp.Or(args...), file)
			}
			result, err := outbox.Ack(c.Context(), pool, outbox.Receipt{Partner: args[0], Key: args[1], RejectCode: code})
			switch {
			case err != nil:
				return err
			case result == outbox.AckUnknown:
				return fmt.Errorf("partner %q has no message with the key %q", args[0], args[1])
			case whyIgnored(result) != "":
				return errors.New("receipt ignored: " + whyIgnored(result))
			}
			return o.report("receipt", result)
		}),
	}
	c.Flags().StringVar(&code, "reject", "", "record a negative receipt with this `CODE`")
	c.Flags().StringVar(&file, "file", "", "read CONTRL, TA1, 997, 999 or MDN receipts from this `FILE`, or - for stdin")
	return c
}

// whyIgnored returns "" unless the result needs an operator.
func whyIgnored(result outbox.AckResult) string {
	switch result {
	case outbox.AckUnknown:
		return "no message has this number"
	case outbox.AckUnsent:
		return "the message has not been sent yet"
	case outbox.AckConflict:
		return "an earlier receipt said the opposite"
	case outbox.AckForeign:
		return "the message with this number has another partner, sender or recipient, or the receipt is a test"
	case outbox.AckAmbiguous:
		return "several messages have this number; leave GS06 empty so that the outbox numbers groups, and ack this one by its key"
	default:
		return ""
	}
}

func (o *outboxCommands) ackFile(c *cobra.Command, pool *pgxpool.Pool, partner, name string) error {
	if partner != "" {
		if _, err := outbox.GetAgreement(c.Context(), pool, partner); err != nil {
			return err
		}
	}
	in := o.stdin
	if name != "-" {
		f, err := os.Open(name)
		if err != nil {
			return fmt.Errorf("--file: %w", err)
		}
		defer func() { _ = f.Close() }()
		in = f
	}
	receipts, err := outbox.AckFile(c.Context(), pool, partner, in)
	if len(receipts) == 0 {
		return err
	}
	problems := []error{err, o.print(receipts, func(w io.Writer) error {
		t := table.New(w, "KIND", "REFERENCE", "VERDICT", "PARTNER", "KEY", "RESULT")
		for _, r := range receipts {
			t.Row(r.Kind, r.Reference, cmp.Or(r.RejectCode, "accepted"), cmp.Or(r.Partner, "-"), cmp.Or(r.Key, "-"), r.Result)
		}
		return t.Flush()
	})}
	for _, r := range receipts {
		if why := whyIgnored(r.Result); why != "" {
			problems = append(problems, fmt.Errorf("%s for %s ignored: %s", r.Kind, r.Reference, why))
		}
	}
	return errors.Join(problems...)
}
