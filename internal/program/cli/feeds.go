package cli

import (
	"cmp"
	"fmt"
	"io"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/client"
	"dedupledger/internal/base/table"
	"dedupledger/internal/core/review"
)

const (
	answerColumns  = "feed scope sender name empty answer decided actor at reason"
	contentColumns = " contents lastDecidedAt"
)

func newFeeds(p *program) *cobra.Command {
	var tenant, flow string
	var forgotten bool
	list := listing[client.FeedAnswer]{
		fetch:   pagesOf((*client.Client).FeedAnswers),
		head:    []string{"FEED", "SCOPE", "SENDER", "FILES", "ANSWER", "DECIDED", "BY", "AT", "REASON", "LAST DECIDED", "CONTENTS"},
		columns: answerColumns + contentColumns,
		row: func(a *client.FeedAnswer) []string {
			decided := strconv.FormatInt(a.Decided+a.Settled, 10)
			last := "-"
			if a.Settled > 0 {
				last = a.At.String()
			}
			if a.LastDecidedAt != nil {
				last = a.LastDecidedAt.String()
			}
			return []string{
				a.Feed, a.Scope, a.Sender, filesOf(a), answerText(a.Answer, a.Contents), decided, a.Actor, a.At.String(), a.Reason,
				last, fmt.Sprintf("%.8s", cmp.Or(a.Contents, "all")),
			}
		},
	}
	c := &cobra.Command{
		Use:   "feeds [flags]",
		Short: "list or forget the answers about equal and empty files",
		Long: "A feed is the files without a number that one sender sends under one name, such as a daily stock list.\n" +
			"This lists the answers that `dedup release --always` and `dedup dismiss --always` have stored, with\n" +
			"the number of files that each has decided, and when it last did. Needs `dedup run` or `dedup serve`.",
		Example:     "  dedup feeds --tenant acme",
		Annotations: map[string]string{heading: underAsk, opens: opensServer},
		Args:        arguments(cobra.NoArgs),
		RunE: func(c *cobra.Command, _ []string) error {
			show := "all"
			if forgotten {
				show = "forgotten"
			}
			return list.run(c, p, nonEmptyValues(map[string]string{"tenant": tenant, "flow": flow, "show": show}))
		},
	}
	c.Flags().StringVar(&tenant, "tenant", "", "only this `TENANT` or glob")
	c.Flags().StringVar(&flow, "flow", "", "only this `FLOW`")
	c.Flags().BoolVar(&forgotten, "forgotten", false, "list the answers that were forgotten instead")
	limitFlag(c, &list.limit, 0)
	suggestNames(c, p)
	c.AddCommand(newFeedsFiles(p), newFeedsHeld(p), newFeedsForget(p))
	return c
}

func newFeedsFiles(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "files FEED",
		Short: "list a feed's recent files, and what became of each",
		Long: "Lists the newest first. Equal files have the same CONTENTS. FEED is the ID that `dedup review` or\n" +
			"`dedup feeds` prints. Needs `dedup run` or `dedup serve`.",
		Example:     "  dedup feeds files 5d41402abc4b2a76",
		Annotations: map[string]string{opens: opensServer},
		Args:        arguments(cobra.ExactArgs(1)),
		RunE: func(c *cobra.Command, args []string) error {
			server, err := p.client(c)
			if err != nil {
				return err
			}
			feed, err := server.Feed(c.Context(), args[0])
			if err != nil {
				return err
			}
			if feed.More {
				defer c.PrintErrf("The feed has older files. dedup feeds held %s lists all that were held.\n", args[0])
			}
			text := func(w io.Writer) error { return printFeedFiles(w, feed.Files) }
			return p.printAnswer(server.response(), text, "at name contents outcome byAnswer place", rowsOf(feed.Files)...)
		},
	}
}

func newFeedsHeld(p *program) *cobra.Command {
	list := listing[client.ReviewItem]{
		fetch:   pagesOf((*client.Client).HeldFiles),
		head:    []string{"AT", "OUTCOME", "PLACE", "NAME"},
		columns: "recordTime seenAt outcome place key sourceName",
		row: func(x *client.ReviewItem) []string {
			return []string{cmp.Or(x.RecordTime, &x.SeenAt).String(), x.Outcome, x.Place, x.SourceName}
		},
	}
	c := &cobra.Command{
		Use:   "held FEED",
		Short: "list all files of a feed that were held or dismissed",
		Long: "Lists the newest first, also after the answer was forgotten. `dedup release PLACE...` delivers some\n" +
			"of them. Needs `dedup run` or `dedup serve`.",
		Example:     "  dedup feeds held 5d41402abc4b2a76",
		Annotations: map[string]string{opens: opensServer},
		Args:        arguments(cobra.ExactArgs(1)),
		RunE: func(c *cobra.Command, args []string) error {
			return list.run(c, p, url.Values{"feed": {args[0]}})
		},
	}
	limitFlag(c, &list.limit, 0)
	return c
}

func printFeedFiles(w io.Writer, files []client.FeedFile) error {
	t := table.New(w)
	t.Row("AT", "CONTENTS", "OUTCOME", "PLACE", "NAME")
	for _, f := range files {
		if f.ByAnswer {
			f.Outcome += " by the answer"
		}
		safeRow(t, f.At.String(), fmt.Sprintf("%.8s", f.Contents), f.Outcome, f.Place, f.Name)
	}
	return t.Flush()
}

func newFeedsForget(p *program) *cobra.Command {
	var flags actionFlags
	var only string
	c := &cobra.Command{
		Use:   "forget FEED --reason WHY",
		Short: "forget a feed's answers, so that it asks again",
		Long: "The feed's next equal or empty file gets a review item again. Files that an answer has held stay\n" +
			"held; `dedup feeds held` lists them. Needs `dedup run` or `dedup serve`.",
		Example:     "  dedup feeds forget 5d41402abc4b2a76 --reason 'the loop is fixed'",
		Annotations: map[string]string{opens: opensServer},
		Args:        arguments(cobra.ExactArgs(1)),
		RunE: func(c *cobra.Command, args []string) error {
			server, err := flags.client(c, p)
			if err != nil {
				return err
			}
			done, err := server.ForgetAnswer(c.Context(), &client.ForgetRequest{Feed: args[0], Only: only, Reason: flags.why(), DryRun: flags.dry, UnchangedSince: flags.since})
			if err != nil {
				return err
			}

			verb := "forgot"
			if flags.dry {
				verb = "dry run: would forget"
			}
			warnOfAnswer(c, done)
			forgotten := done.Forgotten()
			return p.printAnswer(server.response(), func(w io.Writer) error {
				for i := range forgotten {
					if _, err := fmt.Fprintln(w, verb, describeAnswer(&forgotten[i])); err != nil {
						return err
					}
				}
				return nil
			}, answerColumns+contentColumns, rowsOf(forgotten)...)
		},
	}
	c.Flags().StringVar(&only, "only", "", "forget only one `ANSWER`: wide, or the contents that dedup feeds -o json prints")
	flags.addUnchanged(c, "fail if somebody else has changed such an answer")
	flags.add(c)
	return c
}

func answerText(answer, contents string) string {
	return strings.ToLower(review.AnswerWords(answer, contents != ""))
}

func filesOf(a *client.FeedAnswer) string {
	name := cmp.Or(a.Name, "unnamed files")
	if a.Empty {
		return name + " (empty)"
	}
	return name
}

func describeAnswer(a *client.FeedAnswer) string {
	text := fmt.Sprintf("the answer %q for the feed %s: %s from %s", answerText(a.Answer, a.Contents), a.Feed, filesOf(a), cmp.Or(a.Sender, a.Scope))
	return escape([]byte(text), false)
}

func warnOfAnswer(c *cobra.Command, done *client.AnswerResponse) {
	if done.Warning != "" {
		c.PrintErrln("warning:", done.Warning)
	}
}
