package cli

import (
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/client"
)

// The values of `release --others`.
const (
	othersSend    = "send"
	othersDismiss = "dismiss"
	othersKeep    = "keep"
)

// answerFlags make a release or a dismissal a standing answer.
type answerFlags struct{ always, thisContent bool }

var (
	errThisContent = errors.New("--this-content needs --always")
	errDelivered   = errors.New("nothing was sent or dismissed, because an answer has delivered this file already")
)

// storeAnswer answers about the one place that --always takes, and says what follows from that.
func (f *actionFlags) storeAnswer(c *cobra.Command, server *apiClient, places []string, req client.AnswerRequest) (*client.AnswerResponse, error) {
	if len(places) != 1 {
		return nil, usage(c, errors.New("--always needs the place of one file; dedup review has a row for each feed"))
	}
	if err := refuseFlags(c, "cannot be combined with --always", "again", "as-is", "sha256", "expect-state"); err != nil {
		return nil, usage(c, err)
	}

	req.Place = places[0]
	req.Reason = f.why()
	req.DryRun = f.dry
	req.UnchangedSince = f.since
	done, err := server.AnswerFeed(c.Context(), &req)
	if err != nil {
		return nil, err
	}

	verb := "Stored"
	if done.Before == req.Answer {
		verb = "Already stored:"
	} else if f.dry {
		verb = "Would store"
	}
	c.PrintErrf("%s %s.\n%s\n", verb, describeAnswer(&done.FeedAnswer), effectOf(&done.FeedAnswer))
	if req.ThisContent && done.Empty {
		c.PrintErrln("Empty files all have the same content, so --this-content gives the same answer as --always alone.")
	}
	printCoverage(c, done)
	if done.Before != "" && done.Before != req.Answer {
		c.PrintErrf("It replaces the answer %q.\n", answerText(done.Before, done.Contents))
	}

	only := ""
	if done.Contents != "" {
		only = " --only " + done.Contents
	}
	c.PrintErrf("To take it back: dedup feeds forget %s%s --reason WHY\n", done.Feed, only)
	warnOfAnswer(c, done)
	return done, nil
}

func effectOf(a *client.FeedAnswer) string {
	switch counts := a.Answer == client.AnswerCounts; {
	case counts && a.Contents != "":
		return "Each later copy of this file is delivered. The answer covers no other content."
	case a.Contents != "":
		return "A copy of this file that comes within six hours of the one before is held without an item. The answer covers no other content."
	case counts && a.Empty:
		return "Its later empty files are delivered, also one whose upload has failed."
	case counts:
		return "Its later equal files are delivered, so an order that is resent is delivered again. " +
			"That suits a list or a report. For a file that says \"nothing today\", use --this-content instead."
	case a.Empty:
		return "Its later empty files are held without an item, so nobody notices an upload that has failed."
	default:
		return "Its later equal files are held without an item, also a new order with the same lines, or a list that returns to an earlier state. " +
			"That suits files that each carry their own number. For a loop, use --this-content instead."
	}
}

// printCoverage says which files a wide answer covers.
func printCoverage(c *cobra.Command, done *client.AnswerResponse) {
	covers := done.Covers
	if covers == nil { // an answer for one content
		return
	}

	files := "unnamed files"
	if len(covers.Names) > 0 {
		files = "files named " + escape([]byte(strings.Join(covers.Names, ", ")), false) + " (# is any number)"
	}
	formats := strings.Join(covers.Formats, ", ")
	switch {
	case done.Empty:
		c.PrintErrf("It covers this sender's empty %s.\n", files)
	case covers.FormatOnly:
		c.PrintErrf("warning: it covers all this sender's %s that are %s. Those can be price lists and orders alike.\n", files, formats)
	default:
		c.PrintErrf("It covers this sender's %s with this one's first line, XML root or JSON members.\n", files)
	}
}

// runAlways answers that the copies are held. The server closes those that wait.
func (d *dismissCommand) runAlways(c *cobra.Command, server *apiClient, places []string) error {
	done, err := d.storeAnswer(c, server, places, client.AnswerRequest{Answer: client.AnswerRepeats, ThisContent: d.thisContent})
	if err != nil {
		return err
	}
	err = d.p.printAnswer(server.response(), func(w io.Writer) (err error) {
		if d.dry {
			_, err = fmt.Fprintf(w, "dry run: nothing was changed; files that wait: %d, of which it would dismiss %d\n", done.Dismissed+done.Waiting, done.Dismissed)
		} else {
			_, err = fmt.Fprintf(w, "dismissed %d\n", done.Dismissed)
		}
		return err
	}, answerColumns+" dismissed waiting"+contentColumns, done)

	switch {
	case err != nil || d.dry || done.Waiting == 0:
		return err
	case done.Contents == "":
		return fmt.Errorf("items left open: %d. They equal another feed's file, or are being sent; dedup review --feed %s lists them", done.Waiting, done.Feed)
	case done.WaitingCopies > 0:
		return fmt.Errorf("copies left open: %d. They came after a pause and may be new orders, or are being sent. "+
			"Release each, unless the partner confirms that it is the old one; dedup review --feed %s lists them", done.WaitingCopies, done.Feed)
	}
	noteWaiting(c, int(done.Waiting), done.Feed)
	return nil
}

func noteWaiting(c *cobra.Command, files int, feed string) {
	if files > 0 {
		c.PrintErrf("Other files of this feed that still wait: %d. dedup review --feed %s lists them, to release or dismiss.\n", files, feed)
	}
}

// runAlways answers that the copies are delivered, and sends the chosen one.
func (r *releaseCommand) runAlways(c *cobra.Command, places []string) error {
	if !slices.Contains([]string{"", othersSend, othersDismiss, othersKeep}, r.others) {
		return usage(c, fmt.Errorf("--others %q: must be send, dismiss or keep", r.others))
	}
	server, err := r.client(c, r.p)
	if err != nil {
		return err
	}
	answer, err := r.storeAnswer(c, server, places, client.AnswerRequest{Answer: client.AnswerCounts, ThisContent: r.thisContent})
	if err != nil {
		return err
	}
	files, err := waitingWith(c, server, places[0], answer)
	if errors.Is(err, errDelivered) && r.others == "" {
		c.PrintErrln(err)
		return nil
	}
	if err != nil {
		return err
	}

	switch r.askAboutOthers(c, len(files.covered)-1) {
	case othersSend:
		noteWaiting(c, files.open-len(files.covered), answer.Feed)
		return r.sendFeed(c, server, answer, files.covered)
	case othersDismiss:
		return r.sendAndDismiss(c, server, answer, files)
	}
	err = r.sendFeed(c, server, answer, []string{files.chosen})
	noteWaiting(c, files.open-1, answer.Feed)
	return err
}

// sendAndDismiss dismisses only copies of the file that it sends. Another content may be another site's list.
func (r *releaseCommand) sendAndDismiss(c *cobra.Command, server *apiClient, answer *client.AnswerResponse, files *waitingFiles) error {
	if err := r.sendFeed(c, server, answer, []string{files.chosen}); err != nil {
		return err
	}
	if err := r.dismissOthers(c, server, files.copies); err != nil {
		return err
	}

	left := files.open - 1 - len(files.copies)
	if answer.Contents == "" && left > 0 {
		return fmt.Errorf("items left open: %d. They have other contents, so the receiver may need them; "+
			"dedup review --feed %s lists them", left, answer.Feed)
	}
	noteWaiting(c, left, answer.Feed)
	return nil
}

// waitingFiles are the places of a feed's open items, oldest first.
type waitingFiles struct {
	chosen  string   // the file about which the answer was given
	covered []string // by that answer, with chosen
	copies  []string // of chosen
	open    int      // all of them, with chosen
}

func waitingWith(c *cobra.Command, server *apiClient, place string, answer *client.AnswerResponse) (*waitingFiles, error) {
	e, err := server.Explain(c.Context(), url.Values{"place": {place}})
	if err != nil {
		return nil, err
	}
	if e.Place == nil || e.Place.Sighting == nil {
		return nil, errDelivered
	}
	chosen := e.Place.Sighting // the queue lists a record by its raw address, not by that in duplicates
	items, err := openItems(c.Context(), server, url.Values{"feed": {answer.Feed}})
	if err != nil {
		return nil, err
	}

	isCopy := map[string]bool{chosen.Place: true}
	for i := range items {
		isCopy[items[i].Place] = items[i].Key == chosen.Key
	}
	all := oldestFirst(items)
	if !slices.Contains(all, chosen.Place) { // it was dismissed, or this command is repeated
		all = slices.Insert(all, 0, chosen.Place)
	}

	files := &waitingFiles{chosen: chosen.Place, open: len(all)}
	for _, at := range all {
		if isCopy[at] || answer.Contents == "" {
			files.covered = append(files.covered, at)
		}
		if isCopy[at] && at != chosen.Place {
			files.copies = append(files.copies, at)
		}
	}
	return files, nil
}

// askAboutOthers runs before anything is sent, so that an older list can still go before a newer one.
func (r *releaseCommand) askAboutOthers(c *cobra.Command, n int) string {
	if r.others != "" || n == 0 || !r.mayAsk() {
		return r.others
	}
	if agrees(c, fmt.Sprintf("Other waiting files that the answer covers: %d. Send them too, in the order of their arrival?", n)) {
		return othersSend
	}
	if agrees(c, "Dismiss those that are copies of this file?") {
		return othersDismiss
	}
	return othersKeep
}

// sendFeed sends files in order, once their feed's answer is stored.
func (r *releaseCommand) sendFeed(c *cobra.Command, server *apiClient, answer *client.AnswerResponse, all []string) error {
	places := slices.DeleteFunc(slices.Clone(all), func(place string) bool { return strings.HasPrefix(place, "api:") })
	var unsent error
	if n := len(all) - len(places); n > 0 {
		unsent = fmt.Errorf("items left open: %d. An API request has no file to send; have its client send it again, and dismiss the item", n)
	}

	switch {
	case len(places) == 0:
		return unsent
	case answer.Empty && r.dry: // only a stored answer lets them pass
		c.PrintErrf("dry run: nothing was changed; empty files that would be sent: %d\n", len(places))
		return unsent
	case answer.Empty: // they are dead letters, which the filter now delivers
		r.byPlace = func(places []string) resendCall {
			return redriveCall(&client.RedriveRequest{Places: places, Reason: r.reason})
		}
	default:
		if err := r.confirmOutdated(c, server, places[len(places)-1], answer.Feed); err != nil {
			return err
		}
	}
	return errors.Join(r.places(c, places), unsent)
}

// confirmOutdated asks before the consumer is left with an older file than it has now.
func (r *releaseCommand) confirmOutdated(c *cobra.Command, server *apiClient, last, feed string) error {
	checked, err := r.request([]string{last}, true)(c.Context(), server)
	if err != nil {
		return err
	}
	x := &checked.Items[0]
	if x.Problem != nil {
		return fmt.Errorf("nothing was sent: %s: %s", last, x.Problem.Detail)
	}
	if x.CautionCode != client.CautionFollowed {
		return nil
	}
	if r.mayAsk() && agrees(c, "This feed has delivered a later file, which an older list would replace. Send it anyway?") {
		return nil
	}
	return fmt.Errorf("nothing was sent or dismissed, because this feed has delivered a later file. "+
		"To send this one anyway, use dedup release %s; to close all that wait, dedup dismiss --feed %s", last, feed)
}

func (r *releaseCommand) dismissOthers(c *cobra.Command, server *apiClient, places []string) error {
	if r.dry {
		c.PrintErrf("other copies that would be dismissed: %d\n", len(places))
		return nil
	}
	var failed []error
	for some := range slices.Chunk(places, placesPerRequest) {
		done, err := server.Dismiss(c.Context(), &client.DismissRequest{Places: some, Reason: r.reason})
		if err != nil {
			return fmt.Errorf("dismissing the other copies: %w", err)
		}
		for _, item := range done.Items {
			if item.Problem != nil {
				failed = append(failed, fmt.Errorf("%s was not dismissed: %s", item.Place, item.Problem.Detail))
			}
		}
	}
	c.PrintErrf("other copies dismissed: %d\n", len(places)-len(failed))
	return errors.Join(failed...)
}
