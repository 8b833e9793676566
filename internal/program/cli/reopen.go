package cli

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"dedupledger/client"
	"dedupledger/internal/core/review"
)

const reopenWarning = "A reopen forgets the document and its versions: the next copy passes unchecked, even with another\n" +
	"bank account. If a consumer did not process a delivery, use `dedup reject`."

func newReopen(p *program) *cobra.Command {
	var f actionFlags
	c := &cobra.Command{
		Use:   "reopen SCOPE KEY --reason WHY",
		Short: "end a key's window, so that its next copy is NEW",
		Long: "Closes the registration of a key and its aliases. Nothing is sent. Repeating the command with the\n" +
			"same reason never ends a later window. Needs `dedup run` or `dedup serve`.\n\n" + reopenWarning,
		Example:     "  dedup reopen acme:as4 order-1 --reason 'INC-90: key used by a test'",
		Annotations: map[string]string{heading: underAct, opens: opensServer},
		Args:        arguments(cobra.ExactArgs(2)),
		RunE: func(c *cobra.Command, args []string) error {
			server, err := f.client(c, p)
			if err != nil {
				return err
			}
			r, err := server.Reopen(c.Context(), &client.ReopenRequest{Scope: storedScope(args[0]), Key: args[1], Reason: f.why(), DryRun: f.dry, UnchangedSince: f.since})
			if err != nil {
				return err
			}
			defer p.warnUnprotected(r.Warning)
			defer p.note("%s", reopenWarning)
			return p.printAnswer(r, func(w io.Writer) error {
				outcome := "reopened: the next copy is NEW"
				if r.State == client.StateOpen {
					outcome = "dry run: this window would end now"
				}
				_, err := fmt.Fprintf(w, "%s %s, window %s to %s\n%s\n", review.Channel(r.Scope, ""), r.Key, r.FirstSeenAt, r.ExpiresAt, outcome)
				return err
			}, "state action scope key firstSeenAt expiresAt", r)
		},
	}
	f.addUnchanged(c, "fail if somebody else has decided about the message")
	f.add(c)
	return c
}

// warnUnprotected prints the warning about a decision without a receipt, if there is one.
func (p *program) warnUnprotected(warning string) {
	if warning != "" {
		p.note("%s", warning)
	}
}
