package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"

	"github.com/spf13/cobra"

	"dedupledger/client"
	"dedupledger/internal/base/table"
	"dedupledger/ledger"
)

type dismissCommand struct {
	actionFlags
	p      *program
	filter reviewFlags
	answerFlags
}

func newDismiss(p *program) *cobra.Command {
	d := &dismissCommand{p: p}
	c := &cobra.Command{
		Use:   "dismiss (PLACE... | FILTER...) --reason WHY",
		Short: "close an open drift, dead letter or gap; nothing is sent",
		Long: "Marks open items as reviewed. PLACE is the topic/partition/offset of a raw or output record, or\n" +
			"api:client/attempt for an API request. If an item cannot be closed, the others still are and the\n" +
			"exit code is 1. Filter flags select all open drifts and dead letters that match; --dry-run counts\n" +
			"them by partner and reason. Other documents under a used control number stay open, unless\n" +
			"--reason-code is drift.other_document. If no item matches, the exit code is 1.\n" +
			"--always --this-content closes the waiting copies of an equal file, and holds each later one that comes\n" +
			"within six hours of the one before. That suits a loop. The first copy after a longer pause may be\n" +
			"a new order, so it stays open. --always alone answers \"they are repeats\" for\n" +
			"all equal or empty files of its feed, which suits files that each carry their own number.\n" +
			"`dedup feeds` lists the answers.\n" +
			"Needs `dedup run` or `dedup serve`.",
		Example: "  dedup dismiss dead-letter/1/0 --reason 'INC-88: partner informed'\n" +
			"  dedup dismiss raw-ingest.edi/0/17 --always --this-content --reason 'the shop sends in a loop'\n" +
			"  dedup dismiss --partner 4098765000014:14 --kind drift --dry-run",
		Annotations: map[string]string{heading: underAct, opens: opensServer},
		Args:        arguments(cobra.ArbitraryArgs),
		RunE:        d.run,
	}
	c.Flags().BoolVar(&d.always, "always", false, "also hold the later equal or empty files of this file's feed, without asking")
	c.Flags().BoolVar(&d.thisContent, "this-content", false, "with --always, hold only the copies of this file, while its loop lasts")
	d.filter.add(c, p)
	d.addExpect(c)
	d.addUnchanged(c, "fail if somebody else has rejected a delivery of the message, or with --always decided about the files,")
	d.add(c)
	return c
}

func (d *dismissCommand) run(c *cobra.Command, places []string) error {
	q, err := d.filter.query(c)
	switch {
	case err != nil:
		return err
	case len(places) == 0 && len(q) == 0:
		return usage(c, errors.New("requires at least 1 arg(s), or a filter such as --partner or --reason-code"))
	case len(places) > 0 && len(q) > 0:
		return usage(c, errors.New("give either places or a filter"))
	case len(places) == 0 && d.expect != "" && d.expect != client.StateOpen:
		return usage(c, errors.New("a filter selects only open items; --expect-state needs places"))
	case d.thisContent && !d.always:
		return usage(c, errThisContent)
	case d.since != "" && len(places) == 0:
		return usage(c, errors.New("--unchanged-since needs places; with a filter, use --until"))
	case d.reason == "" && !d.dry:
		return usage(c, errors.New("--reason is required"))
	}
	server, err := d.p.client(c)
	if err != nil {
		return err
	}
	if d.always {
		return d.runAlways(c, server, places)
	}
	if len(places) == 0 {
		left := leftInSharedScopes(c.Context(), server, q)
		return withLeft(c, d.matching(c, server, q), left)
	}
	answer, err := server.Dismiss(c.Context(), &client.DismissRequest{Places: places, Reason: d.why(), DryRun: d.dry, ExpectState: d.expect, UnchangedSince: d.since})
	if err != nil {
		return err
	}
	text := func(w io.Writer) error { return printDismissals(w, answer.Items) }
	if err := d.p.printAnswer(server.response(), text, "place state what action scope key problem.code problem.detail", rowsOf(answer.Items)...); err != nil {
		return err
	}
	if d.dry {
		c.PrintErrln("dry run: nothing was changed; the open items would be dismissed")
	} else if d.p.output == outputTable && slices.ContainsFunc(answer.Items, func(item client.DismissResult) bool { return item.Problem == nil }) {
		d.p.progress("The last column is the ID of the audit event.")
	}
	if slices.ContainsFunc(answer.Items, func(item client.DismissResult) bool { return item.Problem != nil }) {
		return bareError("")
	}
	return nil
}

func printDismissals(w io.Writer, items []client.DismissResult) error {
	t := table.New(w)
	for _, item := range items {
		outcome, detail := item.State, item.What
		if item.Problem != nil {
			outcome, detail = item.Problem.Code, item.Problem.Detail
		}
		safeRow(t, item.Place, outcome, detail, item.Action)
	}
	return t.Flush()
}

// matching dismisses what its count covered, so it ends even while new items arrive.
func (d *dismissCommand) matching(c *cobra.Command, server *apiClient, q url.Values) error {
	q.Set("groups", "true")
	counts, err := server.ReviewCounts(c.Context(), q)
	if err != nil {
		return err
	}
	if len(counts.Reasons) == 0 {
		if err := cmp.Or(checkReasonCode(c, d.filter.code), d.filter.checkBlocking(c, d.p)); err != nil {
			return err
		}
	}
	if d.dry {
		return d.preview(c, server, counts)
	}
	req := &client.DismissMatchingRequest{
		Tenant: q.Get("tenant"), Flow: q.Get("flow"), Partner: q.Get("partner"), Status: q.Get("status"), ReasonCode: q.Get("reason"),
		Key: q.Get("key"), Feed: q.Get("feed"), Type: q.Get("type"), Blocking: q.Get("blocking"),
		Since: q.Get("since"), Until: counts.Until.String(), Reason: d.reason,
	}
	total := client.DismissMatchingResponse{More: true}
	for total.More {
		done, err := server.DismissMatching(c.Context(), req)
		if err != nil && total.Dismissed == 0 {
			return err
		}
		if err != nil {
			return fmt.Errorf("stopped after %d items; the same command dismisses the rest: %w", total.Dismissed, err)
		}
		done.Dismissed += total.Dismissed
		if total = *done; total.More {
			d.p.progress("dismissed %d of %s", total.Dismissed, describeCounts(counts))
		}
	}
	err = d.p.printAnswer(total, func(w io.Writer) error {
		_, err := fmt.Fprintf(w, "dismissed %d\n", total.Dismissed)
		return err
	}, "dismissed", total)
	if total.Dismissed+total.Queued+total.Forbidden+total.OtherDocuments == 0 {
		return errors.Join(err, errNoItem)
	}
	if total.Queued > 0 {
		err = errors.Join(err, fmt.Errorf("matching items left open: %d. Their release or redrive is queued and cannot be taken back; dedup review lists them", total.Queued))
	}
	if total.Forbidden > 0 {
		err = errors.Join(err, fmt.Errorf("matching items left open: %d. You lack the role operate for their tenants; --tenant leaves them out", total.Forbidden))
	}
	return errors.Join(err, spared(total.OtherDocuments))
}

var errNoItem = errors.New("no open item matches; dedup review lists the open items, and dedup review --by partner their partners")

// spared explains why a filter leaves n other documents open.
func spared(n int64) error {
	if n == 0 {
		return nil
	}
	return fmt.Errorf("matching items left open: %d. They are other documents under used control numbers, which the receiver lacks. "+
		"Send them with dedup release --reason-code %s; to dismiss them, name that code", n, ledger.ReasonOtherDocument)
}

func (d *dismissCommand) preview(c *cobra.Command, server *apiClient, counts *client.ReviewCounts) error {
	err := d.p.printAnswer(server.response(), func(w io.Writer) error {
		err := d.p.printGroups(w, counts.Reasons)
		fmt.Fprintln(w)
		return errors.Join(err, d.p.printGroups(w, counts.Partners))
	}, groupColumns, rowsOf(slices.Concat(counts.Reasons, counts.Partners))...)
	c.PrintErrf("dry run: nothing was changed; %s match (partners: %d). Any that are queued to be sent would stay open. Add --until %s to leave later ones open\n",
		describeCounts(counts), counts.PartnerCount, counts.Until)
	for _, g := range counts.Reasons {
		if g.Reason == ledger.ReasonOtherDocument && d.filter.code == "" {
			err = errors.Join(err, spared(g.Count))
		}
	}
	if len(counts.Reasons) == 0 {
		err = errors.Join(err, errNoItem)
	}
	if counts.Forbidden > 0 {
		err = errors.Join(err, fmt.Errorf("%d of them would not be dismissed: you lack the role operate for their tenants", counts.Forbidden))
	}
	return err
}
