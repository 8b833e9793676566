package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"dedupledger/client"
	"dedupledger/internal/base/setting"
	"dedupledger/internal/feature/actions"
	"dedupledger/internal/program/app"
)

// replayMemory is a soft limit that keeps the process below 200 MB.
const replayMemory = 120 << 20

type replayCommand struct {
	actionFlags
	p      *program
	q      actions.ReplayRequest
	span   spanFlags
	rate   string
	cancel bool
	list   bool
	resume bool // --id without a selection

	repeated bool // an earlier run finished this replay
}

func newReplay(p *program) *cobra.Command {
	r := &replayCommand{p: p}
	c := &cobra.Command{
		Use:   "replay (--topic TOPIC (--since TIME | --offsets RANGE) | --id ID | --list) --reason WHY",
		Short: "send what was NEW or released in a range of a raw or clean topic again",
		Long: "Sends each selected record once per --id. The range is fixed at the first start, and the same command\n" +
			"or --id with --reason resumes after a crash, Ctrl-C or --cancel. Other arguments need their own --id if\n" +
			"they overlap an unfinished replay. The exit code is 1 unless every record was judged\n" +
			"and the replay is done. In a clean topic, --since and --until are times of delivery. In a raw topic they are\n" +
			"the records' timestamps, and the exit code is 1 if that leaves out deliveries of the period.\n" +
			"Needs the filter's configuration and Kafka ACLs.",
		Example: "  dedup replay --topic raw-ingest.as2 --since 2026-11-28 --until 2026-11-29 --tenant acme --dry-run\n" +
			"  dedup replay --topic clean.as2 --since 30d --partner ALPHA:14 --type INVOIC --new-id --reason 'wrong mapping'\n" +
			"  dedup replay --topic raw-ingest.as2 --offsets 3:100-250 --id INC-91 --reason 'clean was deleted'",
		Annotations: map[string]string{heading: underAct, opens: opensAll},
		Args:        arguments(cobra.NoArgs),
		RunE:        func(c *cobra.Command, _ []string) error { return r.run(c) },
	}
	f, s := c.Flags(), &r.q.Selection
	f.StringVar(&s.Topic, "topic", "", "the raw or clean `TOPIC` to read")
	r.span.add(c)
	f.Lookup("since").Usage = sinceUsage
	f.StringSliceVar(&s.Offsets, "offsets", nil, "`RANGE` as PARTITION:FIRST-LAST, inclusive; one per partition")
	f.StringVar(&s.Tenant, "tenant", "", "only this `TENANT` or glob")
	f.StringVar(&s.Flow, "flow", "", "only this `FLOW` or glob")
	f.StringVar(&s.Key, "key", "", "only the message with this ID or `KEY`")
	f.StringVar(&s.Partner, "partner", "", "only this `PARTNER`, as in dedup review and the header dedup-partner")
	f.StringVar(&s.Type, "type", "", "only this `TYPE`, as in the header dedup-type, such as INVOIC")
	f.StringVar(&s.ToTopic, "to-topic", "", "send to this `TOPIC` instead of clean, and create it if it is missing")
	f.BoolVar(&s.NewID, "new-id", false, "give each record a new dedup-id, so that consumers process it again")
	f.BoolVar(&s.Again, "again", false, "with --new-id, also send a version whose successor is not in the replay")
	f.StringVar(&r.q.ID, "id", "", "`ID` of the replay (default: derived from the arguments and the reason)")
	f.StringVar(&r.rate, "rate", "", "maximum `RATE` of records sent, such as 500/s (default: unlimited)")
	f.BoolVar(&r.cancel, "cancel", false, "stop the replay named by --id, wherever it runs")
	f.BoolVar(&r.list, "list", false, "list the running replays, then the newest")
	r.add(c)
	refuseRepeats(c, "topic", "tenant", "flow", "key", "partner", "type")
	suggestNames(c, p)
	return c
}

func (r *replayCommand) parse(c *cobra.Command) (err error) {
	s := &r.q.Selection
	selects := slices.ContainsFunc([]string{"topic", "since", "until", "offsets", "tenant", "flow", "key", "partner", "type", "to-topic", "new-id", "again"}, c.Flags().Changed)
	r.resume = r.q.ID != "" && !selects && !r.cancel
	switch {
	case r.list && (selects || r.cancel || r.q.ID != ""):
		return usage(c, errors.New("--list takes no selection, --id or --cancel"))
	case r.list:
		return nil
	case r.cancel && r.q.ID == "":
		return usage(c, errors.New("--cancel needs --id"))
	case !r.cancel && !r.resume && s.Topic == "":
		return usage(c, errors.New("--topic is missing: name a raw or clean topic, or resume a replay with --id and --reason"))
	case c.Flags().Changed("partner") && s.Partner == "", c.Flags().Changed("type") && s.Type == "":
		return usage(c, errors.New("--partner or --type is empty")) // an unset shell variable must not widen a replay
	case r.rate != "":
		if r.q.Rate, err = setting.ParseRate(r.rate); err != nil {
			return usage(c, fmt.Errorf("--rate %q: %w", r.rate, err))
		}
	}
	s.Since, s.Until = r.span.since, r.span.until
	r.q.Fingerprint = actions.Fingerprint(s)
	times := url.Values{}
	if err := r.span.into(c, times, time.Now()); err != nil {
		return err
	}
	s.Since, s.Until, r.q.Reason, r.q.DryRun = times.Get("since"), times.Get("until"), r.reason, r.dry
	if r.q.Actor, err = r.p.actor(); err != nil {
		return err
	}
	return checkReason(c, r.reason, r.dry)
}

func (r *replayCommand) run(c *cobra.Command) error {
	if err := r.parse(c); err != nil {
		return err
	}
	cfg, err := r.p.loadHub("kafka.brokers", "postgres.url")
	if err != nil {
		return err
	}
	debug.SetMemoryLimit(min(debug.SetMemoryLimit(-1), replayMemory))
	service, end, err := app.OpenActions(c.Context(), cfg, r.p.logger(cfg))
	if err != nil {
		return err
	}
	defer end()
	if r.list {
		return app.ExplainSettle(cfg, r.printList(c.Context(), service))
	}
	v, err := r.execute(c.Context(), service)
	if refused, is := errors.AsType[*actions.RefusedError](err); is && refused.Code == client.CodeQueryMalformed {
		return usage(c, err)
	} else if err != nil {
		return app.ExplainSettle(cfg, err)
	}
	p := r.p
	if r.cancel && v.State == client.ReplayDone {
		p.note("The replay had already finished, so nothing was cancelled.")
	}
	if err := p.print(v, func(w io.Writer) error { return printReplay(w, v, r.repeated) }); err != nil || r.cancel {
		return err
	}
	if v.State != client.ReplayDone && v.State != client.ReplayDryRun {
		return fmt.Errorf("replay %s is incomplete; the same command resumes it, as does --id with --reason", v.ID)
	}
	if why := actions.Shortfall(v); why != "" {
		return errors.New(why)
	}
	return nil
}

func (r *replayCommand) execute(ctx context.Context, s *actions.Service) (*client.Replay, error) {
	if r.cancel {
		return s.CancelReplay(ctx, r.q.ID, r.q.Operator)
	}
	if r.resume {
		if err := s.Resume(ctx, &r.q); err != nil {
			return nil, err
		}
	}
	started, err := s.StartReplay(ctx, &r.q)
	if other, is := errors.AsType[*actions.UnfinishedError](err); is {
		return nil, fmt.Errorf("%w. To resume it: dedup replay --id %s --reason WHY", err, other.ID)
	}
	if err != nil {
		return nil, err
	}

	if started.Overlap != "" {
		r.p.note("%s", started.Overlap)
	}

	bar := &replayBar{p: r.p}
	defer bar.end()
	switch {
	case started.Finished:
		if err := s.RefuseNewer(ctx, started, &r.q, bar.show); err != nil {
			return nil, err
		}
		r.repeated = true
		r.p.note("replay %s was done before, so nothing is sent; another --id, or without one another --reason, sends the records again", started.ID)
		return actions.View(started), nil
	case r.dry:
		return s.CountReplay(ctx, started, bar.show)
	}
	err = s.RunReplay(ctx, started, bar.show)
	if ctx.Err() != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
		defer cancel()
		return s.CancelReplay(ctx, started.ID, r.q.Operator)
	} else if err != nil {
		return nil, err
	}
	return s.Replay(ctx, started.ID)
}

func printReplay(w io.Writer, v *client.Replay, repeated bool) error {
	sent := "sent"
	if v.State == client.ReplayDryRun {
		sent = "would be sent"
	} else if repeated {
		sent = "sent earlier"
	}
	n := v.Counts
	lines := append([]string{
		strings.TrimSpace(fmt.Sprintf("replay %s: %s %s", v.ID, strings.ReplaceAll(actions.ShownState(v), "_", " "), v.Error)),
		fmt.Sprintf("NEW %d (%s)  SEEN %d  DRIFT %d  INVALID %d  not judged %d", n.New, sent, n.Seen, n.Drift, n.Invalid, n.Unjudged),
	}, v.Notes...)
	if n.Released > 0 {
		lines = slices.Insert(lines, 2, fmt.Sprintf("corrections and releases %d (%s)", n.Released, sent))
	}
	if v.SentBefore > 0 {
		lines = append(lines, fmt.Sprintf("of those, %d were sent earlier, and are not sent again", v.SentBefore))
	}
	if !v.NewID && n.Sent() > 0 {
		lines = append(lines, "consumers that deduplicate by dedup-id skip the records they already have, unless you use --new-id",
			"a consumer processes any record whose dedup-id it has never stored, such as one from before it switched to clean")
	}
	_, err := fmt.Fprintln(w, strings.Join(lines, "\n"))
	return err
}

// replayBar redraws one line on a terminal. Elsewhere it prints a line every two seconds.
type replayBar struct {
	p     *program
	shown time.Time
	drawn bool
}

func (b *replayBar) show(v *client.Replay) {
	const width = 30
	share := float64(v.Done) / float64(max(v.Total, 1))
	line := fmt.Sprintf("replay %s [%-*s] %3.0f%%  %d NEW", v.ID, width, strings.Repeat("=", int(share*width)), 100*share, v.Counts.New)
	if f, is := b.p.stderr.(*os.File); is && !b.p.quiet {
		if info, err := f.Stat(); err == nil && info.Mode()&os.ModeCharDevice != 0 {
			_, _ = fmt.Fprint(f, "\r"+line) // progress is optional
			b.drawn = true
			return
		}
	}
	if time.Since(b.shown) > 2*time.Second {
		b.shown = time.Now()
		b.p.progress("%s", line)
	}
}

func (b *replayBar) end() {
	if b.drawn {
		_, _ = fmt.Fprintln(b.p.stderr)
	}
}
