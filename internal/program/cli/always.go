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

// storeAnswer answers for the feed of the one place that --always takes, and says what follows from that.
func (f *actionFlags) storeAnswer(c *cobra.Command, server *apiClient, places []string, answer string) (*client.AnswerResponse, error) {
	if len(places) != 1 {
		return nil, usage(c, errors.New("--always needs the place of one file; dedup review has a row for each feed"))
	}
	if err := refuseFlags(c, "cannot be combined with --always", "again", "as-is", "sha256", "expect-state"); err != nil {
		return nil, usage(c, err)
	}
	done, err := server.AnswerFeed(c.Context(), &client.AnswerRequest{Place: places[0], Answer: answer, Reason: f.why(), DryRun: f.dry})
	if err != nil {
		return nil, err
	}

	verb := "Stored"
	if f.dry {
		verb = "Would store"
	}
	c.PrintErrf("%s %s.\n%s\n", verb, describeAnswer(&done.FeedAnswer), effectOf(&done.FeedAnswer))
	if done.Before != "" && done.Before != answer {
		c.PrintErrf("It replaces the answer %q.\n", answerText(done.Before))
	}
	c.PrintErrf("To take it back: dedup feeds forget %s --reason WHY\n", done.Feed)
	warnOfAnswer(c, done)
	return done, nil
}

func effectOf(a *client.FeedAnswer) string {
	switch counts := a.Answer == client.AnswerCounts; {
	case counts && a.Empty:
		return "Its later empty files are delivered, also one whose upload has failed."
	case counts:
		return "Its later equal files are delivered, so an order that is resent is delivered again."
	case a.Empty:
		return "Its later empty files are held without an item, so nobody notices an upload that has failed."
	default:
		return "Its later equal files are held without an item, also a new order with the same lines, or a list that returns to an earlier state."
	}
}

// runAlways answers "They are repeats". The server closes the waiting copies.
func (d *dismissCommand) runAlways(c *cobra.Command, server *apiClient, places []string) error {
	done, err := d.storeAnswer(c, server, places, client.AnswerRepeats)
	if err != nil {
		return err
	}
	err = d.p.printAnswer(server.response(), func(w io.Writer) (err error) {
		if d.dry {
			_, err = fmt.Fprintf(w, "dry run: nothing was changed; files that wait: %d\n", done.Dismissed+done.Waiting)
		} else {
			_, err = fmt.Fprintf(w, "dismissed %d\n", done.Dismissed)
		}
		return err
	}, answerColumns+" dismissed waiting", done)
	if err == nil && done.Waiting > 0 && !d.dry {
		return fmt.Errorf("items left open: %d. They equal another feed's file, or are being sent; dedup review --feed %s lists them", done.Waiting, done.Feed)
	}
	return err
}

// runAlways answers "Each one counts", and sends the chosen copy.
func (r *releaseCommand) runAlways(c *cobra.Command, places []string) error {
	if !slices.Contains([]string{"", othersSend, othersDismiss, othersKeep}, r.others) {
		return usage(c, fmt.Errorf("--others %q: must be send, dismiss or keep", r.others))
	}
	server, err := r.client(c, r.p)
	if err != nil {
		return err
	}
	answer, err := r.storeAnswer(c, server, places, client.AnswerCounts)
	if err != nil {
		return err
	}
	chosen, err := itemPlace(c, server, places[0])
	if err != nil {
		return err
	}
	items, err := openItems(c.Context(), server, url.Values{"feed": {answer.Feed}})
	if err != nil {
		return err
	}

	waiting := oldestFirst(items)
	if !slices.Contains(waiting, chosen) { // it was dismissed, or this command is repeated
		waiting = slices.Insert(waiting, 0, chosen)
	}
	others := slices.DeleteFunc(slices.Clone(waiting), func(place string) bool { return place == chosen })

	switch r.askAboutOthers(c, len(others)) {
	case othersSend:
		return r.sendFeed(c, server, answer, waiting)
	case othersDismiss:
		if err := r.sendFeed(c, server, answer, []string{chosen}); err != nil {
			return err
		}
		later := laterContents(items, chosen)
		others = slices.DeleteFunc(others, func(place string) bool { return later[place] })
		if err := r.dismissOthers(c, server, others); err != nil || len(later) == 0 {
			return err
		}
		return fmt.Errorf("items left open: %d. They came later and have other contents, so the receiver may need them; "+
			"dedup review --feed %s lists them", len(later), answer.Feed)
	}
	err = r.sendFeed(c, server, answer, []string{chosen})
	if len(others) > 0 {
		c.PrintErrf("Other files of this feed that still wait: %d. dedup review --feed %s lists them, to release or dismiss.\n", len(others), answer.Feed)
	}
	return err
}

// laterContents returns the places of the items that follow the chosen one and differ from it. If they were
// dismissed, the receiver would keep an older list.
func laterContents(items []client.ReviewItem, chosen string) map[string]bool {
	later := map[string]bool{}
	at := slices.IndexFunc(items, func(x client.ReviewItem) bool { return x.Place == chosen })
	for i := at + 1; at >= 0 && i < len(items); i++ {
		if items[i].Key != items[at].Key {
			later[items[i].Place] = true
		}
	}
	return later
}

// itemPlace returns the address under which the queue lists a record, which also has one in duplicates.
func itemPlace(c *cobra.Command, server *apiClient, place string) (string, error) {
	e, err := server.Explain(c.Context(), url.Values{"place": {place}})
	if err != nil || e.Place == nil || e.Place.Sighting == nil {
		return place, err
	}
	return e.Place.Sighting.Place, nil
}

// askAboutOthers runs before anything is sent, so that an older list can still go before a newer one.
func (r *releaseCommand) askAboutOthers(c *cobra.Command, n int) string {
	if r.others != "" || n == 0 || !r.mayAsk() {
		return r.others
	}
	if agrees(c, fmt.Sprintf("Other files of this feed that wait: %d. Send them too, in the order of their arrival?", n)) {
		return othersSend
	}
	if agrees(c, "Dismiss them?") {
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
		c.PrintErrf("other files that would be dismissed: %d\n", len(places))
		return nil
	}
	var failed []error
	for some := range slices.Chunk(places, placesPerRequest) {
		done, err := server.Dismiss(c.Context(), &client.DismissRequest{Places: some, Reason: r.reason})
		if err != nil {
			return fmt.Errorf("dismissing the other files: %w", err)
		}
		for _, item := range done.Items {
			if item.Problem != nil {
				failed = append(failed, fmt.Errorf("%s was not dismissed: %s", item.Place, item.Problem.Detail))
			}
		}
	}
	c.PrintErrf("other files dismissed: %d\n", len(places)-len(failed))
	return errors.Join(failed...)
}
