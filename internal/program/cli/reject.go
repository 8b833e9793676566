package cli

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/client"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func newReject(p *program) *cobra.Command {
	var f actionFlags
	var tenant string
	c := &cobra.Command{
		Use:   "reject (PLACE | FILE) --reason WHY",
		Short: "take back a delivery that was not processed, so that it can be sent again",
		Long: "Says that the consumer did not process a record, and wants it if it comes again. Do not use it for a\n" +
			"duplicate or a fraud. PLACE is the record's address in clean, or its dedup-origin. FILE is the\n" +
			"delivered or imported file; if several deliveries have its content, a dedup-id in its name decides.\n" +
			"The delivery gets a review item, and `dedup release` sends it again. The document keeps its history,\n" +
			"so a changed copy still goes to review. Needs `dedup run` or `dedup serve`.",
		Example:     "  dedup reject clean.as2/0/6 --reason 'unknown supplier'\n  dedup reject failed/invoice.xml --reason 'closed period'",
		Annotations: map[string]string{heading: underAct, opens: opensServer},
		Args:        arguments(cobra.ExactArgs(1)),
		RunE: func(c *cobra.Command, args []string) error {
			server, err := f.client(c, p)
			if err != nil {
				return err
			}
			request := &client.RejectRequest{Tenant: tenant, Reason: f.why(), DryRun: f.dry, UnchangedSince: f.since}
			if err := nameDelivery(request, args[0]); err != nil {
				return usage(c, err)
			}
			r, err := server.Reject(c.Context(), request)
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
	f.addUnchanged(c, "fail if somebody else has decided about the message")
	f.add(c)
	c.Flags().StringVar(&tenant, "tenant", "", "look for FILE only among the deliveries of this `TENANT`")
	return c
}

// nameDelivery takes an argument for an address if it has that form, and otherwise for a file.
func nameDelivery(request *client.RejectRequest, argument string) error {
	if _, err := topics.ParseRecordAddress(argument); err == nil || strings.HasPrefix(argument, "api:") {
		request.Place = argument
		return nil
	}

	file, err := os.Open(filepath.Clean(argument))
	if err != nil {
		return fmt.Errorf("expected topic/partition/offset or a file: %w", err)
	}
	defer func() { _ = file.Close() }() // it was only read

	hash := sha256.New()
	if _, err := io.Copy(hash, file); err != nil {
		return err
	}
	request.SHA256 = hex.EncodeToString(hash.Sum(nil))
	request.FileName = strings.ToValidUTF8(filepath.Base(argument), "?")
	return nil
}

func rejectionText(r *client.RejectResponse) string {
	switch {
	case r.Repeated:
		return "already rejected: nothing was changed"
	case r.State == client.StateOpen:
		return "dry run: this delivery would be taken back"
	case r.ItemState == client.StateOpen && strings.HasPrefix(r.Place, ledger.RejectedImport):
		return "rejected: it waits in review until the partner resends it"
	case r.ItemState == client.StateOpen:
		return "rejected: it waits in review until you release it, or the partner resends it"
	case r.ItemState == client.ItemReplaced, r.ItemState == client.ItemRepeated:
		return "rejected: a later delivery has " + r.ItemState + " it, so it needs no review"
	case r.Item != "":
		return "rejected; a held copy with other bytes now awaits review: " + r.Item
	}
	return "rejected: the next copy of this version is delivered, or goes to review"
}
