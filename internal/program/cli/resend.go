package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/time/rate"

	"dedupledger/client"
	"dedupledger/internal/base/table"
	"dedupledger/internal/core/review"
)

const (
	placesPerRequest = 100
	// resendRequests is how often a command asks about a queued record. The server waits
	// 15 seconds each time.
	resendRequests = 4
	// listedPerFeed keeps the copies of a loop from filling the table.
	listedPerFeed = 3
)

// actionFlags holds --reason and --dry-run.
type actionFlags struct {
	reason string
	dry    bool
	expect string
	since  string // RFC 3339
}

// addUnchanged is for the actions that rest on more than the state of one item.
func (f *actionFlags) addUnchanged(c *cobra.Command, usage string) {
	c.Flags().Func("unchanged-since", usage+" since this `TIME` or age", func(text string) error {
		at, err := parseTimeOrAge(text, time.Now())
		f.since = at.Format(time.RFC3339Nano)
		return err
	})
}

// addExpect is for the actions on review items.
func (f *actionFlags) addExpect(c *cobra.Command) {
	c.Flags().StringVar(&f.expect, "expect-state", "", "fail if somebody has changed an item's `STATE` since you saw it; usually open")
}

func (f *actionFlags) add(c *cobra.Command) {
	c.Flags().SortFlags = false
	c.Flags().StringVar(&f.reason, "reason", "", "`WHY` you are doing this, for the audit log")
	c.Flags().BoolVar(&f.dry, "dry-run", false, "show what would be done, change nothing")
}

// why is the reason to send. The API requires one even for a dry run.
func (f *actionFlags) why() string { return cmp.Or(f.reason, "dry run") }

// client checks the reason and returns the API client.
func (f *actionFlags) client(c *cobra.Command, p *program) (*apiClient, error) {
	if err := checkReason(c, f.reason, f.dry); err != nil {
		return nil, err
	}
	return p.client(c)
}

// resendCall is a release or redrive request, ready to send.
type resendCall func(context.Context, *apiClient) (*client.ResendResponse, error)

// resendCommand holds what release and redrive have in common.
type resendCommand struct {
	actionFlags
	p       *program
	byPlace func(places []string) resendCall
	limit   *rate.Limiter     // optional
	none    string            // replaces the note for an empty result
	feeds   map[string]string // of the equal files that a filter has selected, by place
	all     client.ResendResponse
}

// post sends one request and follows its queued records. It returns the cursor of the next page.
func (r *resendCommand) post(c *cobra.Command, send resendCall) (next string, err error) {
	server, err := r.client(c, r.p)
	if err != nil {
		return "", err
	}
	if r.limit != nil && !r.dry {
		if err := r.limit.WaitN(c.Context(), placesPerRequest); err != nil {
			return "", err
		}
	}
	page, err := send(c.Context(), server)
	if err != nil {
		return "", err
	}
	r.all.Items = append(r.all.Items, page.Items...)
	items := r.all.Items[len(r.all.Items)-len(page.Items):]
	for asked := 1; !r.dry; asked++ {
		queued := map[string]bool{}
		for i := range items {
			if items[i].State == client.StateQueued {
				queued[items[i].Place] = true
			}
		}
		if len(queued) == 0 {
			break
		}
		if asked == resendRequests {
			return "", fmt.Errorf("records still queued: %d; they are sent when `dedup run` of this version is running", len(queued))
		}
		r.p.progress("waiting for the filter to commit; records queued: %d", len(queued))
		again, err := r.byPlace(slices.Sorted(maps.Keys(queued)))(c.Context(), server)
		if err != nil {
			return "", err
		}
		for i := range items {
			if n := slices.IndexFunc(again.Items, func(x client.ResendResult) bool { return x.Place == items[i].Place }); n >= 0 {
				again.Items[n].Repeated = items[i].Repeated // following a request does not repeat it
				items[i] = again.Items[n]
			}
		}
	}
	return page.Next, nil
}

func (r *resendCommand) places(c *cobra.Command, places []string) error {
	for some := range slices.Chunk(places, placesPerRequest) {
		if _, err := r.post(c, r.withRest(r.byPlace(some), r.byPlace)); err != nil {
			return r.finish(c, err)
		}
	}
	return r.finish(c, nil)
}

// finish prints the results, including those from before an error.
func (r *resendCommand) finish(c *cobra.Command, cause error) error {
	_, unanswered := errors.AsType[*url.Error](cause)
	hasBegun := len(r.all.Items) > 0 || c.Context().Err() != nil
	if unanswered && hasBegun && !r.dry {
		cause = fmt.Errorf("%w\nthe records of the last request may have been sent too; repeat the command, which sends nothing twice", cause)
	}

	if len(r.all.Items) == 0 {
		if cause != nil {
			return cause
		}
		r.all.Items = []client.ResendResult{}
		c.PrintErrln(cmp.Or(r.none, "no open dead letter matches; dedup search --open invalid lists them with their codes"))
	}
	err := r.p.printAnswer(r.all, r.table, "place state to verdict dedupId action scope key problem.code problem.detail repeated", rowsOf(r.all.Items)...)
	failed, open := 0, 0
	for i := range r.all.Items {
		if x := &r.all.Items[i]; x.Problem != nil || x.Verdict == "INVALID" {
			failed++
		} else if x.State == client.StateOpen {
			open++
		}
	}
	switch total := len(r.all.Items); {
	case r.dry:
		c.PrintErrf("dry run: nothing was changed; %d of %d records can be sent\n", open, total)
	case total > 1:
		c.PrintErrf("%d records, %d failed\n", total, failed)
	}
	if err = errors.Join(cause, err); err == nil && failed > 0 {
		return bareError("")
	}
	return err
}

func (r *resendCommand) table(w io.Writer) error {
	t := table.New(w)
	left := map[string]int{} // by feed
	for i := range r.all.Items {
		x := &r.all.Items[i]
		if feed := r.feeds[x.Place]; feed != "" && x.Caution != "" {
			if left[feed]++; left[feed] > listedPerFeed {
				continue
			}
		}
		switch {
		case x.Problem != nil:
			t.Row(x.Place, x.Problem.Code, x.Problem.Detail)
		case x.Repeated:
			t.Row(x.Place, "already "+x.State, "to "+x.To, x.Verdict, review.Channel(x.Scope, ""), x.Key)
		default:
			t.Row(x.Place, x.State, "to "+x.To, x.Verdict, review.Channel(x.Scope, ""), x.Key)
		}
	}
	if err := t.Flush(); err != nil {
		return err
	}

	for _, feed := range slices.Sorted(maps.Keys(left)) {
		fmt.Fprintf(w, "left open in feed %[1]s: %[2]d; dedup review --feed %[1]s lists them, and dedup dismiss --feed %[1]s closes them\n", feed, left[feed])
	}
	return nil
}
