package cli

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/base/table"
	"dedupledger/internal/program/app"
	"dedupledger/internal/program/command/importer"
	"dedupledger/internal/program/command/separate"
	"dedupledger/internal/program/command/setup"
	"dedupledger/topics"
)

// separateCommand is one run of `dedup topics separate`.
type separateCommand struct {
	*program
	options          separate.Options
	oldScope, reason string
	scopes           []string
	ownIDs           bool
}

func newTopicsSeparate(p *program) *cobra.Command {
	s := &separateCommand{program: p}
	c := &cobra.Command{
		Use:   "separate TOPIC --reason WHY",
		Short: "give the tenants of a topic, or its clean topic, their own keys",
		Long: "Run it after you have stopped the filters and activated a configuration that takes the topic's scopes\n" +
			"from its record keys, or gives its entry another tenant or flow, and before you start them again\n" +
			"(docs/operator/separate-tenants.md).\n\n" +
			"It imports the key of each record in clean into the scope that the record has now, so that earlier resends\n" +
			"stay held. It then appends to the raw topic each record that another scope's message has held back.\n" +
			"If clean has lost a key's record, every scope gets that key, and its next copy goes to review.\n\n" +
			"With --own-ids it instead parts the topic's clean topic from others with which it shares a flow's IDs,\n" +
			"and appends what either side has held back to its raw topic. The filters can keep running\n" +
			"(docs/engineer/one-id-on-two-topics.md).\n\n" +
			"It exits with 1 if a held record needs a person, and is safe to repeat. Needs postgres.url,\n" +
			"kafka.brokers, Read on the topic and its outputs, and Write on the topic.",
		Example: "  dedup topics separate raw-ingest.orders --dry-run\n  dedup topics separate raw-ingest.orders --reason 'tenants shared a scope'",
		Args:    arguments(cobra.ExactArgs(1)),
		RunE:    s.run,
	}
	f := c.Flags()
	f.StringVar(&s.oldScope, "old-scope", "", "the `TENANT:FLOW` that all records had (default default:TOPIC)")
	f.StringArrayVar(&s.scopes, "scope", nil, "a `TENANT:FLOW` that has sent within the window, but has no record left in the outputs; repeatable")
	f.StringVar(&s.reason, "reason", "", "`WHY` you are doing this; recorded in dedup_action")
	f.BoolVar(&s.options.DryRun, "dry-run", false, "count what would be done, change nothing")
	f.BoolVar(&s.ownIDs, "own-ids", false, "give the topic's clean topic its own IDs in the flows that it shares with other clean topics")
	c.MarkFlagsMutuallyExclusive("own-ids", "old-scope")
	c.MarkFlagsMutuallyExclusive("own-ids", "scope")
	return c
}

func (s *separateCommand) parse(topic string) error {
	o := &s.options
	o.Topic, o.OldScope = topic, topics.TopicScope(topic)
	old := scopeFlag(s.oldScope, &o.OldScope)
	old.name = "old-scope"

	flags := []givenFlag{old}
	o.Scopes = make([]topics.Scope, len(s.scopes))
	for n, text := range s.scopes {
		flags = append(flags, scopeFlag(cmp.Or(text, ":"), &o.Scopes[n])) // an empty one is invalid too
	}
	return cmp.Or(setup.CheckTopic(topic), parseGiven(flags...))
}

func (s *separateCommand) run(c *cobra.Command, args []string) (err error) {
	o := &s.options
	if err := s.parse(args[0]); err != nil {
		return usage(c, err)
	}
	if err := checkReason(c, s.reason, o.DryRun); err != nil {
		return err
	}
	if o.Config, err = s.loadHub("kafka.brokers", "postgres.url"); err != nil {
		return err
	}
	if s.ownIDs {
		return s.runOwnIDs(c)
	}

	note := func(problem setting.Problem) { s.note("warning: %s", problem.Error()) }
	order := &importer.Order{Reason: s.reason, DryRun: o.DryRun, Say: func(string, ...any) {}, Bad: note, Warn: note}
	order.Name = "keys of " + o.Topic
	order.Topic = o.Topic
	if order.Actor, err = s.actor(); err != nil {
		return err
	}

	bar := newStepBar(s.program)
	o.Progress = bar.showIfSlow
	report, err := app.Separate(c.Context(), o, order, s.logger(o.Config))
	if bar.clear(); report == nil {
		return err
	}
	if err == nil && len(report.Undecided) > 0 {
		err = fmt.Errorf("%d held records need a person; the rest is done", len(report.Undecided))
	}
	return cmp.Or(s.print(report, func(w io.Writer) error { return s.printReport(w, report) }), err)
}

func (s *separateCommand) printReport(w io.Writer, r *separate.Report) error {
	var text strings.Builder
	fmt.Fprintf(&text, "Keys imported into %d scopes: %d\n", r.Scopes, r.Imported)
	if r.Ownerless > 0 {
		fmt.Fprintf(&text, "Keys of unknown tenants, whose next copies go to review until %s: %d\n", r.OwnerlessUntil.Format(time.RFC3339), r.Ownerless)
	}
	fmt.Fprintf(&text, "Wrongly held records, appended to %s: %d\n", s.options.Topic, len(r.Resent))
	if r.DryRun {
		text.WriteString("This was a dry run; nothing was changed.\n")
	} else if len(r.Obsolete) > 0 {
		text.WriteString("Start the filter. Then close the old review items of those records, because a release would deliver them twice:\n")
		writeDismissals(&text, r.Obsolete)
	}
	if old := s.options.OldScope; !r.DryRun {
		fmt.Fprintf(&text, "Earlier review items, dead letters and counts stay in the scope %s, so select them with --tenant %s --flow %s.\n",
			old, old.Tenant, old.Flow)
	}
	if _, err := io.WriteString(w, text.String()); err != nil {
		return err
	}
	return printUndecided(w, r.Undecided)
}

func writeDismissals(text *strings.Builder, obsolete []string) {
	for places := range slices.Chunk(obsolete, placesPerRequest) {
		fmt.Fprintf(text, "  dedup dismiss %s --reason 'judged again in its own scope'\n", strings.Join(places, " "))
	}
}

func printUndecided(w io.Writer, undecided []separate.Undecided) error {
	if len(undecided) == 0 {
		return nil
	}
	t := table.New(w, "STILL HELD", "SCOPE", "WHY")
	for _, held := range undecided {
		t.Row(held.Place, held.Scope, held.Why)
	}
	return t.Flush()
}
