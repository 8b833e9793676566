package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"dedupledger/client"
	"dedupledger/internal/base/table"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/core/review"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// reviewFlags select open items, to list, dismiss or release them.
type reviewFlags struct {
	tenant, flow, partner, kind, code, key string
	feed, documentType, blocking           string
	span                                   spanFlags
}

func (f *reviewFlags) add(c *cobra.Command, p *program) {
	c.Flags().SortFlags = false
	c.Flags().StringVar(&f.tenant, "tenant", "", "only this `TENANT` or glob")
	c.Flags().StringVar(&f.flow, "flow", "", "only this `FLOW`")
	c.Flags().StringVar(&f.partner, "partner", "", "only this `PARTNER`, as dedup review prints it")
	c.Flags().StringVar(&f.documentType, "type", "", "only this `TYPE`, as in the header dedup-type, such as INVOIC")
	c.Flags().StringVar(&f.kind, "kind", "", "only this `KIND`: drift or invalid")
	c.Flags().StringVar(&f.code, "reason-code", "", "only this reason `CODE`")
	c.Flags().StringVar(&f.key, "key", "", "only the copies with this ID, or with this `KEY` as dedup explain prints it")
	c.Flags().StringVar(&f.feed, "feed", "", "only the equal or empty files of the feed with this `ID`")
	c.Flags().StringVar(&f.blocking, "blocking", "", "only the items for which this raw `TOPIC` waits after config activate --wrong-keys")
	f.span.add(c)
	c.Flags().Lookup("since").Usage = sinceUsage + " (default: no limit)"
	refuseRepeats(c, "tenant", "flow", "partner", "type", "kind", "reason-code", "key", "feed", "blocking")
	suggestNames(c, p)
}

func (f *reviewFlags) query(c *cobra.Command) (url.Values, error) {
	if f.kind != "" && f.kind != "drift" && f.kind != "invalid" {
		return nil, usage(c, fmt.Errorf("--kind %q: must be drift or invalid", f.kind))
	}
	// An unset shell variable must not widen a dismissal.
	for _, name := range []string{"tenant", "flow", "partner", "kind", "reason-code", "key", "feed", "type", "blocking", "since", "until"} {
		if flag := c.Flags().Lookup(name); flag.Changed && flag.Value.String() == "" {
			return nil, usage(c, fmt.Errorf("--%s is empty", name))
		}
	}
	q := nonEmptyValues(map[string]string{
		"tenant": f.tenant, "flow": f.flow, "partner": f.partner, "status": strings.ToUpper(f.kind), "reason": f.code, "key": f.key,
		"feed": f.feed, "type": f.documentType, "blocking": f.blocking,
	})
	return q, f.span.into(c, q, time.Now())
}

// checkReasonCode explains an empty result by a misspelt code. It is not called earlier,
// because a newer server may have codes that this program lacks.
func checkReasonCode(c *cobra.Command, code string) error {
	known := slices.Concat(topics.ValueCodes(), topics.SplitCodes(), []string{
		"", topics.CodeScopeMalformed, topics.CodeTenantMissing, topics.CodeTenantMismatch,
		topics.CodeFedByAPI, topics.CodeFlowUnknown, topics.CodeRecordTooLarge,
		topics.CodeOutputRejected, topics.CodeLedgerRejected, ledger.ReasonAlias, ledger.ReasonReverted, ledger.ReasonRejected, ledger.ReasonOtherDocument,
		ledger.ReasonOtherSyntax, ledger.ReasonSameBody, ledger.ReasonEqualFile, ledger.ReasonLate, ledger.ReasonAfterWindow, review.Changed,
		ledger.ReasonOtherFlow, ledger.ReasonOtherYear, ledger.ReasonSameInvoice, ledger.ReasonOtherRecipient,
		topics.CodeFileTooLarge, topics.CodeFileUnreadable, topics.CodeForwardedID,
	})
	if slices.Contains(known, code) || slices.Contains(msgkey.Codes(), msgkey.Code(code)) || strings.HasPrefix(code, "hash.") {
		return nil
	}
	return usage(c, fmt.Errorf("--reason-code %q: no open item can have this code; dedup review --by reason lists those in use", code))
}

// checkBlocking explains an empty result by a misspelt topic. Only a caller with all tenants gets their names.
func (f *reviewFlags) checkBlocking(c *cobra.Command, p *program) error {
	if f.blocking == "" {
		return nil
	}
	server, err := p.client(c)
	if err != nil {
		return err
	}

	names, err := server.Names(c.Context())
	if err != nil || len(names.Topics) == 0 || slices.Contains(names.Topics, f.blocking) {
		return err
	}
	return fmt.Errorf("--blocking %q: the ledger has no such raw topic; check the spelling, or list the topics with dedup status", f.blocking)
}

func nonEmptyValues(params map[string]string) url.Values {
	q := url.Values{}
	for name, text := range params {
		if text != "" {
			q.Set(name, text)
		}
	}
	return q
}

type reviewCommand struct {
	reviewFlags
	p           *program
	by          string
	newest, all bool
	resends     bool
	changes     bool
	limit       int
}

func newReview(p *program) *cobra.Command {
	r := &reviewCommand{p: p}
	c := &cobra.Command{
		Use:   "review [flags]",
		Short: "list or group the open drifts and dead letters",
		Long: "Lists the items that await a decision, oldest first, with partner and document number. --by counts\n" +
			"them instead, with advice. The table ends with one row for the equal or empty files of each feed;\n" +
			"--feed and the other formats list each file. Needs `dedup run` or `dedup serve`.",
		Example:     "  dedup review --by reason\n  dedup review --partner 4098765000014:14 --kind drift",
		Annotations: map[string]string{heading: underAsk, opens: opensServer},
		Args:        arguments(cobra.NoArgs),
		RunE:        func(c *cobra.Command, _ []string) error { return r.run(c) },
	}
	r.add(c, p)
	c.Flags().StringVar(&r.by, "by", "", "count by `GROUP`: partner or reason")
	c.Flags().BoolVar(&r.newest, "newest", false, "list the newest first")
	c.Flags().BoolVar(&r.all, "closed", false, "also list closed items and identical resends, newest first (default: of the last 30 days)")
	c.Flags().BoolVar(&r.resends, "resends", false, "like --closed, but only the copies that were held as resends, without an item")
	c.Flags().BoolVar(&r.changes, "changes", false, "put each drift's change into the table; needs the role payload, and each read is audited")
	limitFlag(c, &r.limit, defaultRows)
	return c
}

func (r *reviewCommand) run(c *cobra.Command) error {
	r.all = r.all || r.resends
	q, err := r.query(c)
	switch {
	case err != nil:
		return err
	case r.changes && (r.by != "" || r.p.output != outputTable):
		return usage(c, errors.New("--changes works only for the table of items; use dedup diff for other formats"))
	case r.all && r.by+r.code+r.key+r.feed+r.documentType+r.blocking != "":
		return usage(c, errors.New("--resends or --closed cannot be combined with --by, --reason-code, --key, --feed, --blocking or --type"))
	case r.by == "partner" || r.by == "reason":
		return r.groups(c, q)
	case r.by != "":
		return usage(c, fmt.Errorf("--by %q: must be partner or reason", r.by))
	}
	return r.list(c, q)
}

func (r *reviewCommand) list(c *cobra.Command, q url.Values) error {
	server, err := r.p.client(c)
	if err != nil {
		return err
	}
	s := &summaries{server: server, changes: r.changes, left: lookupTime}
	list := listing[client.ReviewItem]{
		fetch: reviewRows, limit: r.limit, head: []string{"SEEN AT", "SCOPE", "PARTNER", "DOCUMENT", "STATUS", "PLACE", "SUMMARY", "NAME"},
		row: func(x *client.ReviewItem) []string {
			state := x.State
			if x.Outcome == client.OutcomeQueued || x.Outcome == client.OutcomeDelivered || x.Outcome == client.OutcomeObserved {
				state = x.Outcome
			}
			return []string{x.SeenAt.String(), review.Channel(x.Scope, x.Flow), review.ShownPartner(x.Partner), review.Decoded(x.Document), strings.TrimSpace(x.Status + " " + state), x.Place, s.of(c.Context(), x), x.SourceName}
		},
		columns: "seenAt recordTime tenant scope partner document key status state reason place payloadSha256 summary afterRejection flow sourceName sender feed otherSender",
	}
	if r.resends {
		q.Set("resends", "true")
	}
	if r.all {
		list.fetch = pagesOf((*client.Client).PartnerMessages)
	} else if r.newest {
		q.Set("order", "newest")
	}
	queries := []url.Values{q}
	if r.p.output == outputTable && !r.all && r.feed+r.key == "" {
		if queries, err = sectionsOf(c.Context(), server, q); err != nil {
			return err
		}
	}

	err = list.run(c, r.p, queries...)
	if err == nil && list.taken == 0 {
		err = r.checkBlocking(c, r.p)
	}
	if err == nil && list.taken == 0 && r.partner+r.documentType != "" {
		r.p.note("No item matches this partner or type; check the spelling.")
	}
	if len(queries) > 1 {
		r.p.note("For a feed's row, use dedup release PLACE or dedup dismiss PLACE. %s", review.Advise(ledger.ReasonEqualFile).Action)
	}
	if s.left <= 0 {
		r.p.note("Not every item was checked for a delivered resend; dedup explain checks one.")
	}
	return cmp.Or(err, s.unread)
}

func (r *reviewCommand) groups(c *cobra.Command, q url.Values) error {
	server, err := r.p.client(c)
	if err != nil {
		return err
	}
	q.Set("groups", "true")
	counts, err := server.ReviewCounts(c.Context(), q)
	if err != nil {
		return err
	}
	if len(counts.Reasons) == 0 {
		if err := r.checkBlocking(c, r.p); err != nil {
			return err
		}
	}
	groups := counts.Reasons
	if r.by == "partner" {
		groups = counts.Partners
	}
	err = r.p.printAnswer(server.response(), func(w io.Writer) error { return r.p.printGroups(w, groups) }, groupColumns, rowsOf(groups)...)
	r.p.note("Open: %s.", describeCounts(counts))
	if slices.ContainsFunc(counts.Reasons, mayBeRetries) {
		r.p.note("If many copies differ only in a time or a counter, dedup doctor prints a hash_ignore rule. Its activation closes only those items.")
	}
	if r.by == "partner" && counts.PartnerCount > int64(len(groups)) {
		r.p.note("These are the %d largest of %d partners.", len(groups), counts.PartnerCount)
	}
	return err
}

// mayBeRetries reports whether a group has enough changed copies to be worth a setting.
func mayBeRetries(g client.ReviewGroup) bool {
	const many = 20
	return g.Count >= many && (g.Reason == review.Changed || strings.HasPrefix(g.Reason, "hash."))
}

const groupColumns = "count tenant partner reason summary advice"

func (p *program) printGroups(w io.Writer, groups []client.ReviewGroup) error {
	t := table.New(w)
	for i, g := range groups {
		switch {
		case i > 0:
		case g.Partner == "":
			t.Row("OPEN", "REASON", "ADVICE")
		default:
			t.Row("OPEN", "TENANT", "PARTNER", "MAIN REASON", "ADVICE")
		}
		if advice := g.Summary + ". " + g.Advice; g.Partner == "" {
			safeRow(t, g.Count, g.Reason, advice)
		} else {
			safeRow(t, g.Count, p.shownTenant(g.Tenant), review.ShownPartner(g.Partner), g.Reason, advice)
		}
	}
	return t.Flush()
}

func describeCounts(c *client.ReviewCounts) string {
	text := fmt.Sprintf("%d drifts and %d dead letters", c.Drifts, c.DeadLetters)
	if c.Capped {
		return "at least " + text
	}
	return text
}
