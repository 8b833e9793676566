package cli

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config/clients"
	"dedupledger/internal/program/app"
	"dedupledger/internal/program/command/files"
	"dedupledger/internal/program/command/send"
	"dedupledger/topics"
)

// sendCommand is one run of `dedup send`.
type sendCommand struct {
	*program
	topic, scope, wait string
	sender             string
	headers            []string
	order              files.Order
	watch              bool
	listen             string
	watcher            send.Watcher
}

func newSend(p *program) *cobra.Command {
	s := &sendCommand{program: p, watcher: send.Watcher{Settle: 5 * time.Second, Spool: files.Spool{Grace: time.Hour}}}
	c := &cobra.Command{
		Use:   "send PATH...",
		Short: "produce files to a raw topic, and print their verdicts",
		Long: "Produces each file as one record, unchanged and in order, with the configuration's Kafka login. With\n" +
			"the split stage they go to the intake topic. In a flow of JSON records, each line of a JSON Lines file\n" +
			"is a record. If a filter runs, it prints each verdict, the raw record's address and its output topic.\n\n" +
			"It exits with 1 if a file was not sent or an awaited verdict did not come, not for a duplicate or an\n" +
			"INVALID file. To see the verdicts without delivering anything, use `dedup try`.",
		Example: "  dedup send invoice.edi --scope acme:as2\n" +
			"  dedup send ./inbox --scope acme:sftp --topic raw-ingest.sftp -o csv\n" +
			"  dedup send ./in --watch --done ./done --scope acme:sftp --sender '{1}'    # docs/engineer/connect-a-gateway.md",
		Annotations: map[string]string{heading: underRun, opens: opensAll, formats: "table json jsonl csv"},
		Args:        arguments(cobra.MinimumNArgs(1)),
		RunE:        s.run,
	}
	f := c.Flags()
	f.StringVar(&s.scope, "scope", "", "`TENANT:FLOW` of the files, unless the topic has a fixed scope; with --watch, {1} to {9} stand for a file's subfolders")
	f.StringVar(&s.sender, "sender", "", "the partner's `NAME`, for files that name none; {1} to {9} stand for a file's subfolders")
	f.StringVar(&s.topic, "topic", "", "the raw `TOPIC`, if there are several")
	f.StringArrayVar(&s.headers, "header", nil, "a header for every record, as `NAME=VALUE`; repeatable")
	f.StringVar(&s.wait, "wait", "", "longest `DURATION` without a verdict; 0 reads none (default: 30s if a filter runs)")
	f.Var(&s.order, "order", orderUsage)
	f.BoolVar(&s.watch, "watch", false, "send the files that arrive in one folder, until stopped; prints no verdicts")
	f.StringVar(&s.watcher.Done, "done", "", "the `FOLDER` to which --watch moves files; on the same mount, outside the watched one")
	f.StringArrayVar(&s.watcher.Include, "include", nil, "watch only files whose name or relative path matches this `GLOB`, in any case; repeatable")
	f.StringArrayVar(&s.watcher.Exclude, "exclude", nil, "do not watch files and folders that match this `GLOB`; repeatable. Hidden ones, *.tmp, *.temp, *.part, *.partial and *.filepart never are")
	f.Func("settle", "`DURATION` between two scans, for which a watched file must stay unchanged (default 5s)", durationInto(&s.watcher.Settle))
	f.Func("grace", "a watched file that changes within this `DURATION` after sending is sent again (default 1h)", durationInto(&s.watcher.Grace))
	f.StringVar(&s.listen, "listen", "", "with --watch, serve /metrics and /healthz at this `host:port`")
	return c
}

func (s *sendCommand) options(c *cobra.Command) (*send.Options, error) {
	o := &send.Options{Topic: s.topic, Scope: s.scope, Wait: 30 * time.Second, MustWait: s.wait != ""}
	o.Sender, o.Folders = s.sender, c.Flags().Args()
	if err := send.CheckSender(s.sender); err != nil {
		return nil, err
	}
	if _, err := lookUp(s.headers); err != nil {
		return nil, err
	}
	for _, h := range s.headers {
		name, value, _ := strings.Cut(h, "=")
		o.Headers = append(o.Headers, kgo.RecordHeader{Key: name, Value: []byte(value)})
	}
	if s.wait == "0" {
		s.wait = "0s"
	}
	if !s.watch {
		return o, errors.Join(refuseFlags(c, "needs --watch", "done", "include", "exclude", "settle", "grace", "listen"),
			parseGiven(scopeFlag(s.scope, new(topics.Scope)), givenFlag{"wait", s.wait, durationInto(&o.Wait)}))
	}
	for _, glob := range slices.Concat(s.watcher.Include, s.watcher.Exclude) {
		if _, err := path.Match(glob, ""); err != nil {
			return nil, fmt.Errorf("%q: %w", glob, err)
		}
	}
	if c.Flags().NArg() > 1 || s.watcher.Done == "" || s.watcher.Settle <= 0 {
		return nil, errors.New("--watch needs one folder, --done FOLDER, and a --settle above 0")
	}
	_, err := send.ScopeOf(s.scope, "1/2/3/4/5/6/7/8/9/file")
	return o, errors.Join(err, refuseFlags(c, "cannot be combined with --watch", "wait", "order", "output"))
}

func (s *sendCommand) runWatcher(c *cobra.Command, folder string, o *send.Options) error {
	w, registry := &s.watcher, prometheus.NewRegistry()
	w.In, w.Options, w.Log, w.OffChannel = folder, o, s.logger(o.Config), app.OffChannel
	tenants := &app.TenantCheck{Config: o.Config, Say: func(text string) { w.Log.Warn("check the tenant's name", "cause", text) }}
	o.OnTenant = tenants.Check

	lock, err := w.Lock()
	if err != nil {
		return usage(c, fmt.Errorf("cannot watch %s: %w", folder, err))
	}
	defer func() { _ = lock.Close() }()
	if s.listen != "" {
		server, err := serveMetrics(s.listen, registry, nil)
		if err != nil {
			return err
		}
		defer func() { _ = server.Close() }()
	}
	go paceCollector(c.Context(), serveGC())
	return w.Run(c.Context(), registry)
}

func (s *sendCommand) run(c *cobra.Command, names []string) error {
	o, err := s.options(c)
	if err != nil {
		return usage(c, err)
	}
	bar := newStepBar(s.program)
	if !s.watch {
		if o.Listing, err = s.listFiles(c, names, s.order, bar); err != nil {
			return err
		}
	}
	if o.Config, err = s.loadHub("kafka.brokers"); err != nil {
		return err
	} else if s.watch {
		return s.runWatcher(c, names[0], o)
	}
	o.Progress, o.KeptApart = bar.showIfSlow, app.KeptApart
	o.OnTenant = s.tenantCheck(o.Config).Check
	report, err := send.Run(c.Context(), o)
	bar.clear()
	if errors.As(err, new(send.ChoiceError)) {
		return usage(c, err)
	} else if report == nil {
		return clients.ExplainKafka(o.Config.Kafka, err)
	}
	err = errors.Join(err, s.printAnswer(report, report.Print, "file line part verdict reason key place output", rowsOf(report.Documents)...))
	for _, line := range report.Notes() {
		s.note("%s", line)
	}
	if len(report.Documents) > 1 {
		s.progress("%s", report.Summary())
	}
	if report.NoVerdicts != "" && report.Sent > 0 {
		s.note("no verdicts: %s", report.NoVerdicts)
	}
	return err
}
