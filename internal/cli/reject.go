package cli

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"dedupledger/client"
)

func newReject(p *program) *cobra.Command {
	var f actionFlags
	c := &cobra.Command{
		Use:   "reject PLACE --reason WHY",
		Short: "take back a delivery that was not processed, so that its resend passes",
		Long: "Says that the consumer did not process a record, and wants it if it comes again. Do not use it for a\n" +
			"duplicate or a fraud. PLACE is the record's address in clean, or its dedup-origin. The document keeps\n" +
			"its history, so a changed copy still goes to review. Needs `dedup run` or `dedup serve`.",
		Example:     "  dedup reject clean.as2/0/6 --reason 'unknown supplier'",
		Annotations: map[string]string{heading: underAct, opens: opensServer},
		Args:        arguments(cobra.ExactArgs(1)),
		RunE: func(c *cobra.Command, args []string) error {
			server, err := f.client(c, p)
			if err != nil {
				return err
			}
			r, err := server.Reject(c.Context(), &client.RejectRequest{Place: args[0], Reason: f.why(), DryRun: f.dry})
			if err != nil {
				return err
			}
			defer p.warnUnprotected(r.Warning)
			return p.printAnswer(r, func(w io.Writer) error {
				_, err := fmt.Fprintf(w, "%s  %s\n%s\n", r.Place, r.Key, rejectionText(r))
				return err
			}, "state action id place scope key item", r)
		},
	}
	f.add(c)
	return c
}

func rejectionText(r *client.RejectResponse) string {
	switch {
	case r.Repeated:
		return "already rejected: nothing was changed"
	case r.State == client.StateOpen:
		return "dry run: this delivery would be taken back"
	case r.Item != "":
		return "rejected; a held copy with other bytes now awaits review: " + r.Item
	}
	return "rejected: the next copy of this version is delivered, or goes to review"
}
