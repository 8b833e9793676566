package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"dedupledger/client"
	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

type releaseCommand struct {
	resendCommand
	filter           reviewFlags
	sha256           string
	again, confirmed bool
	others           string
	asIs             bool
	bulk             bool // a filter, or several places
	answerFlags

	// leftOpen has, under --blocking, the first item of each raw partition that was not sent.
	leftOpen map[string]string
}

// byFilter reports whether a filter, and no person, has chosen the records.
func (r *releaseCommand) byFilter() bool { return r.filter.code != "" || r.filter.blocking != "" }

func newRelease(p *program) *cobra.Command {
	r := &releaseCommand{p: p, leftOpen: map[string]string{}}
	r.byPlace = func(places []string) resendCall { return r.request(places, r.dry) }
	c := &cobra.Command{
		Use:   "release (PLACE... | --reason-code CODE [FILTER...] | --blocking TOPIC) --reason WHY",
		Short: "send a held duplicate or a rejected delivery to clean, once",
		Long: "Sends a held record to clean with status RELEASED and its own dedup-id. PLACE is its\n" +
			"topic/partition/offset in duplicates or in the raw topic; --reason-code selects open drifts instead.\n" +
			"A payload that has gone to clean, such as that of a SEEN record, needs --again. It first warns of a\n" +
			"changed bank account or payee, and asks on a terminal. Without one, --reason-code leaves such a copy\n" +
			"open, while a PLACE is sent. The key's window is unchanged.\n" +
			"A changed payment file is sent only if it is the one PLACE, because all its payments go out again.\n" +
			"A rejected delivery is sent again from clean. --reason-code drift.rejected sends them all, oldest first,\n" +
			"but leaves rejected releases open.\n" +
			"--blocking sends the items for which a topic waits after --wrong-keys, in offset order. If it leaves one\n" +
			"open, it leaves the later ones of that partition open too.\n" +
			"Of a feed's equal files, --reason-code sends only the last, and none that a later delivery has followed.\n" +
			"--always --this-content sends an equal or empty file, and delivers its later copies without an item.\n" +
			"That suits a file that says \"nothing today\". --always alone answers \"each one counts\" for all equal\n" +
			"files of its feed, which suits a list or a report. `dedup feeds` lists the answers.\n" +
			"--as-is delivers a dead letter that the hub cannot open or split, such as a 7z archive.\n" +
			"Safe to repeat. Needs the API and the filter; `dedup run` has both.",
		Example: "  dedup release duplicates/3/1294 --reason 'INC-88: corrected invoice'\n" +
			"  dedup release raw-ingest.edi/0/12 --always --this-content --reason 'no orders today'\n" +
			"  dedup release raw-ingest.edi/0/17 --always --others dismiss --reason 'daily stock list'\n" +
			"  dedup release --reason-code drift.rejected --tenant acme --reason 'the ERP is back'\n" +
			"  dedup release --reason-code drift.other_document --partner 4098765000014:14 --dry-run",
		Annotations: map[string]string{heading: underAct, opens: opensServer},
		Args:        arguments(cobra.ArbitraryArgs),
		RunE:        r.run,
	}
	c.Flags().StringVar(&r.sha256, "sha256", "", "fail unless the payload has this `HASH`")
	c.Flags().BoolVar(&r.again, "again", false, "send it even if this payload has gone to clean; once per reason")
	c.Flags().BoolVar(&r.confirmed, "account-confirmed", false, "do not ask about a changed bank account or payee, and send the copy")
	c.Flags().BoolVar(&r.asIs, "as-is", false, "deliver a dead letter unopened; the documents inside are neither checked nor remembered")
	c.Flags().BoolVar(&r.always, "always", false, "also deliver the later equal or empty files of this file's feed, without asking")
	c.Flags().BoolVar(&r.thisContent, "this-content", false, "with --always, deliver only the copies of this file")
	c.Flags().StringVar(&r.others, "others", "", "with --always, `WHAT` to do with the other waiting files that it covers: send, dismiss (only copies of this file) or keep (default: ask on a terminal, or keep)")
	r.filter.add(c, p)
	r.addExpect(c)
	r.addUnchanged(c, "fail if somebody else has decided about the message")
	r.add(c)
	return c
}

func (r *releaseCommand) run(c *cobra.Command, places []string) error {
	q, err := r.filter.query(c)
	switch {
	case err != nil:
		return err
	case len(places) > 0 && len(q) > 0:
		return usage(c, errors.New("give either places or a filter"))
	case r.always:
		return r.runAlways(c, places)
	case r.thisContent:
		return usage(c, errThisContent)
	case r.others != "":
		return usage(c, errors.New("--others needs --always"))
	case len(places) > 0:
	case r.asIs:
		return usage(c, errors.New("--as-is needs places; dedup review --kind invalid lists them"))
	case !r.byFilter():
		return usage(c, errors.New("requires at least 1 arg(s), or --reason-code; dedup review --by reason lists the codes"))
	case r.again || r.filter.kind == "invalid" || r.expect != "" && r.expect != client.StateOpen:
		return usage(c, errors.New("a filter selects only open drifts; --again needs places"))
	default:
		return r.releaseMatching(c, q)
	}
	return r.release(c, places)
}

func (r *releaseCommand) releaseMatching(c *cobra.Command, q url.Values) error {
	server, err := r.client(c, r.p)
	if err != nil {
		return err
	}
	q.Set("status", "DRIFT")
	left := leftInSharedScopes(c.Context(), server, q)
	places, err := r.matching(c, server, q)
	if err == nil {
		r.expect = client.StateOpen
		r.none = "no open drift matches; dedup review --by reason lists the codes"
		err = r.release(c, places)
	}
	return withLeft(c, err, left)
}

func (r *releaseCommand) release(c *cobra.Command, places []string) error {
	r.bulk = r.byFilter() || len(places) > 1
	for some := range slices.Chunk(places, placesPerRequest) {
		if done := len(r.all.Items); done > 0 {
			r.p.progress("%d of %d records", done, len(places))
		}
		if _, err := r.post(c, r.checked(c, some)); err != nil {
			return r.finish(c, err)
		}
	}
	return r.finish(c, nil)
}

// matching lists the open drifts of a filter, oldest first.
func (r *releaseCommand) matching(c *cobra.Command, server *apiClient, q url.Values) ([]string, error) {
	items, err := openItems(c.Context(), server, q)
	switch {
	case err != nil:
		return nil, err
	case len(items) == 0 && (q.Has("key") || q.Has("feed") || q.Has("blocking")): // these name certain items, as a place does
		return nil, cmp.Or(checkReasonCode(c, r.filter.code), r.filter.checkBlocking(c, r.p), errNoItem)
	case len(items) == 0 && (q.Has("partner") || q.Has("type")): // their spelling cannot be checked
		return nil, cmp.Or(checkReasonCode(c, r.filter.code), errNoItem)
	case len(items) == 0:
		return nil, cmp.Or(checkReasonCode(c, r.filter.code), r.p.checkTenant(c, r.filter.tenant, r.filter.flow))
	}

	r.feeds = map[string]string{}
	for i := range items {
		if items[i].Reason == ledger.ReasonEqualFile {
			r.feeds[items[i].Place] = items[i].Feed
		}
	}
	return oldestFirst(items), nil
}

// openItems reads all pages of the review queue.
func openItems(ctx context.Context, server *apiClient, q url.Values) (items []client.ReviewItem, err error) {
	q.Set("limit", strconv.Itoa(ledger.MaxPage))
	for {
		page, err := server.Review(ctx, q)
		if err != nil {
			return nil, err
		}
		items = append(items, page.Items...)
		if page.Next == nil {
			return items, nil
		}
		q.Set("cursor", *page.Next)
	}
}

// oldestFirst returns the places of items. A consumer may reject in any order, so rejected versions
// take the order in which they were delivered.
func oldestFirst(items []client.ReviewItem) (places []string) {
	position := func(x *client.ReviewItem) (time.Time, int64) {
		rejection := cmp.Or(x.Rejection, x.Repeats)
		if rejection == nil {
			offset, _ := strconv.ParseInt(x.Origin.Offset, 10, 64) // the items of one chunk have one time
			return time.Time(x.SeenAt), offset
		}
		offset, _ := strconv.ParseInt(rejection.Offset, 10, 64)
		return time.Time(rejection.DeliveredAt), offset
	}
	slices.SortStableFunc(items, func(a, b client.ReviewItem) int {
		aTime, aOffset := position(&a)
		bTime, bOffset := position(&b)
		return cmp.Or(aTime.Compare(bTime), cmp.Compare(aOffset, bOffset))
	})

	for i := range items {
		places = append(places, items[i].Place)
	}
	return places
}

func (r *releaseCommand) request(places []string, dry bool) resendCall {
	return func(ctx context.Context, server *apiClient) (*client.ResendResponse, error) {
		answer, err := server.Release(ctx, &client.ReleaseRequest{Places: places, ExpectSHA256: r.sha256, Again: r.again, AsIs: r.asIs, ExpectState: r.expect, UnchangedSince: r.since, Reason: r.why(), DryRun: dry})
		if err == nil && len(answer.Items) != len(places) {
			err = fmt.Errorf("the server answered for %d of %d records", len(answer.Items), len(places))
		}
		return answer, err
	}
}

func (r *releaseCommand) requestAll(places []string, dry bool) resendCall {
	byPlace := func(some []string) resendCall { return r.request(some, dry) }
	return r.withRest(byPlace(places), byPlace)
}

// checked releases the records that a dry run has cleared.
func (r *releaseCommand) checked(c *cobra.Command, places []string) resendCall {
	return func(ctx context.Context, server *apiClient) (*client.ResendResponse, error) {
		results, err := r.requestAll(places, true)(ctx, server)
		if err != nil {
			return nil, err
		}
		var cleared []string
		var into []*client.ResendResult
		for i := range results.Items {
			if x := &results.Items[i]; r.clearInOrder(c, places[i], x) {
				cleared, into = append(cleared, places[i]), append(into, x)
			}
		}
		if r.dry || len(cleared) == 0 {
			return results, nil
		}
		sent, err := r.requestAll(cleared, false)(ctx, server)
		for i := 0; err == nil && i < len(into); i++ {
			*into[i] = sent.Items[i]
		}
		return results, err
	}
}

// clearInOrder is clear, but under --blocking no item overtakes one that was left open.
func (r *releaseCommand) clearInOrder(c *cobra.Command, place string, x *client.ResendResult) bool {
	partition := path.Dir(place)
	if earlier, waits := r.leftOpen[partition]; waits {
		leaveOpen(x, "An earlier item is still open", "left open, because it would overtake "+earlier+"; decide that, and repeat this command")
		return false
	}

	isEqualFile := x.CautionCode == client.CautionEqualCopy || x.CautionCode == client.CautionFollowed
	if isEqualFile && r.filter.blocking != "" { // under the new ID it is a message of its own
		x.Caution = ""
		x.CautionCode = ""
	}
	cleared := r.clear(c, x)
	if !cleared && r.filter.blocking != "" {
		r.leftOpen[partition] = place
	}
	return cleared
}

// clear warns of a record's bank account, and reports whether to request its release.
func (r *releaseCommand) clear(c *cobra.Command, x *client.ResendResult) bool {
	if review.OnlyAlone(x.CautionCode) && !r.clearAlone(c, x) {
		return false
	}
	if x.Problem != nil {
		// A refusal is requested all the same, for the audit log. After an outage the record would pass unchecked.
		return x.Problem.Status < http.StatusInternalServerError || x.Problem.Code == client.CodeActionUnavailable
	}
	if x.Caution != "" && r.byFilter() {
		leaveOpen(x, "The item needs a decision of its own", "left open, because "+x.Caution+"; to send it, release it by its address")
		return false
	}
	if x.CautionCode == client.CautionFollowed {
		c.PrintErrf("warning: %s: %s\n", x.Place, x.Caution)
	}
	if r.asIs && !x.Repeated {
		c.PrintErrf("warning: %s: the documents inside are neither checked nor remembered, so one that also comes in another file is delivered twice\n", x.Place)
	}

	warning, warns := map[string]string{
		client.BankChanged:   "the bank account or payee has changed, which may be invoice fraud; dedup diff shows it. Confirm it with the partner at a phone number that you already have",
		client.BankUnchecked: "the bank account could not be checked; dedup diff says why",
	}[x.BankAccount]
	if !warns {
		return true
	}
	if c.PrintErrf("warning: %s: %s\n", x.Place, warning); r.accepts(c) {
		return true
	}
	leaveOpen(x, "The bank account is not confirmed", "not sent because of its bank account; once that is confirmed, release it with --account-confirmed")
	return false
}

// clearAlone lets an item that may be paid twice go only alone. The server refuses it among others too,
// but a request may be left with this one record.
func (r *releaseCommand) clearAlone(c *cobra.Command, x *client.ResendResult) bool {
	warning := x.Caution
	question := "Send it anyway?"
	if x.CautionCode == client.CautionPayment {
		warning = review.ChangedPayments
		question = "Send all its payments again?"
	}
	if !r.bulk {
		c.PrintErrf("warning: %s: %s\n", x.Place, warning)
		if !r.mayAsk() || agrees(c, question) {
			return true
		}
	}
	leaveOpen(x, "The item needs a decision of its own", "left open, because "+x.Caution+"; to send it, release it alone by its address")
	return false
}

func leaveOpen(x *client.ResendResult, title, detail string) {
	x.State = ""
	x.To = ""
	x.DedupID = ""
	x.Problem = &client.Problem{Status: http.StatusConflict, Code: client.CodeActionConflict, Title: title, Detail: detail}
}

// accepts asks a person. A script that names its records has always sent them, and still does.
func (r *releaseCommand) accepts(c *cobra.Command) bool {
	switch {
	case r.confirmed:
		return true
	case r.mayAsk():
		return agrees(c, "Release it?")
	}
	return !r.byFilter()
}

func (r *releaseCommand) mayAsk() bool {
	return !r.dry && isInteractive(r.p.stdin) && isInteractive(r.p.stderr)
}
