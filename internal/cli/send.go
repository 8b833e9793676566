package cli

import (
	"errors"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/app"
	"dedupledger/internal/command/files"
	"dedupledger/internal/command/send"
	"dedupledger/internal/connect/clients"
)

// sendCommand is one run of `dedup send`.
type sendCommand struct {
	*program
	topic, scope, wait string
	headers            []string
	order              files.Order
}

func newSend(p *program) *cobra.Command {
	s := &sendCommand{program: p}
	c := &cobra.Command{
		Use:   "send PATH...",
		Short: "produce files to a raw topic, and print their verdicts",
		Long: "Produces each file as one record, unchanged and in order, with the configuration's Kafka login. With\n" +
			"the split stage they go to the intake topic. In a flow of JSON records, each line of a JSON Lines file\n" +
			"is a record. If a filter runs, it prints each verdict, the raw record's address and its output topic.\n\n" +
			"It exits with 1 if a file was not sent or an awaited verdict did not come, not for a duplicate or an\n" +
			"INVALID file. To see the verdicts without delivering anything, use `dedup try`.",
		Example: "  dedup send invoice.edi --scope acme:as2\n" +
			"  dedup send ./inbox --scope acme:sftp --topic raw-ingest.sftp -o csv",
		Annotations: map[string]string{heading: underRun, opens: opensAll, formats: "table json jsonl csv"},
		Args:        arguments(cobra.MinimumNArgs(1)),
		RunE:        s.run,
	}
	f := c.Flags()
	f.StringVar(&s.scope, "scope", "", "`TENANT:FLOW` of the files, unless the topic has a fixed scope")
	f.StringVar(&s.topic, "topic", "", "the raw `TOPIC`, if there are several")
	f.StringArrayVar(&s.headers, "header", nil, "a header for every record, as `NAME=VALUE`; repeatable")
	f.StringVar(&s.wait, "wait", "", "longest `DURATION` without a verdict; 0 reads none (default: 30s if a filter runs)")
	f.Var(&s.order, "order", orderUsage)
	return c
}

func (s *sendCommand) options() (*send.Options, error) {
	o := &send.Options{Topic: s.topic, Wait: 30 * time.Second, MustWait: s.wait != "", KeptApart: app.KeptApart}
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
	return o, parseGiven(scopeFlag(s.scope, &o.Scope), givenFlag{"wait", s.wait, durationInto(&o.Wait)})
}

func (s *sendCommand) run(c *cobra.Command, names []string) error {
	o, err := s.options()
	if err != nil {
		return usage(c, err)
	}
	bar := newStepBar(s.program)
	if o.Listing, err = s.listFiles(c, names, s.order, bar); err != nil {
		return err
	}
	s.selectFileOfRun()
	if o.Config, err = s.loadHub("kafka.brokers"); err != nil {
		return err
	}
	o.Progress = bar.showIfSlow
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
