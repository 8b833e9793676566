package cli

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/internal/config"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/feature/intake"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/app"
	"dedupledger/internal/program/command/files"
	"dedupledger/internal/program/command/setup"
	"dedupledger/internal/program/command/try"
	"dedupledger/ledger"
	"dedupledger/topics"
)

const (
	lenientUsage = "accept an unpadded ISA and skip the checks of trailers, so truncated files pass too"
	orderUsage   = "`ORDER` of the files: name, or time for the oldest first"
)

// filesGC keeps a trial of 100,000 files below 256 MB resident.
func filesGC() gcPolicy { return gcPolicy{percent: 400, minLimit: 160 << 20, headroom: 1.3} }

// namesFiles reports whether the arguments of `dedup try` are paths. A single word that can be
// a topic's name is one, even if a file has that name.
func namesFiles(args []string) bool {
	_, err := os.Lstat(args[0])
	return len(args) > 1 || strings.Contains(args[0], "/") || err == nil && setup.CheckTopic(args[0]) != nil
}

// refuseFlags fails if one of the flags was given, because it would have no effect.
func refuseFlags(c *cobra.Command, why string, names ...string) error {
	if i := slices.IndexFunc(names, c.Flags().Changed); i >= 0 {
		return fmt.Errorf("--%s %s", names[i], why)
	}
	return nil
}

// listFiles fails if there is nothing to read.
func (p *program) listFiles(c *cobra.Command, names []string, order files.Order, bar *stepBar) (*files.Listing, error) {
	l, err := files.List(c.Context(), names, order, bar.showIfSlow)
	switch bar.clear(); {
	case errors.Is(err, os.ErrNotExist):
		return nil, usage(c, err)
	case err != nil || len(l.Paths) > 0:
		return l, err
	}
	for _, s := range l.Skipped {
		p.note("skipped %s", s)
	}
	return nil, errors.New("found no file to read")
}

func (t *tryCommand) runFiles(c *cobra.Command, names []string) error {
	if err := refuseFlags(c, "is for a topic; files are judged as if they all arrived now", append(entryFlags(), "kafka", "schema-registry", "since", "limit", "against")...); err != nil {
		return usage(c, err)
	}
	o, err := t.configureFiles()
	if err != nil {
		return usage(c, err)
	}
	go paceCollector(c.Context(), filesGC())
	bar := newStepBar(t.program)
	if o.Listing, err = t.listFiles(c, names, t.order, bar); err != nil {
		return err
	}
	o.Progress = bar.showIfSlow
	report, stopped := try.Files(c.Context(), o)
	bar.clear()
	if err := t.printFiles(report); err != nil {
		return fmt.Errorf("writing the output: %w", err)
	}
	for _, w := range report.Warnings {
		t.note("warning: %s", w)
	}
	t.progress("All files were compared with each other, in the one scope %s.", o.Scope)
	if report.Batches > 0 && t.file() == "" {
		t.progress("Batches were split, as in a hub that is set up with `dedup init`.")
	}
	switch {
	case stopped != nil:
		return fmt.Errorf("stopped after %d of %d files: %w", report.Files, len(o.Listing.Paths), stopped)
	case !report.Complete:
		return fmt.Errorf("%s could not be read", files.Counted(files.Failures(report.Skipped), "file"))
	}
	return nil
}

// configureFiles takes the rules from --id, from a named configuration, or else from `dedup init`.
func (t *tryCommand) configureFiles() (*try.FileOptions, error) {
	wanted, err := t.wanted()
	if err != nil {
		return nil, err
	}
	if needsRecord(wanted.ID) {
		return nil, errors.New("--id: a file has no record key or headers; write a JSON pointer such as /id, or content")
	}
	scope := topics.TopicScope(setup.FilesTopic)
	if err := parseGiven(scopeFlag(t.scope, &scope)); err != nil {
		return nil, err
	}
	if err := t.loadWithFlags("topics.raw"); err != nil { // has a default, so no setting is required
		return nil, err
	}
	var entry string
	if err := parseGiven(givenFlag{"topic", t.topic, func(string) (err error) { entry, err = t.takeTopic(&scope); return err }}); err != nil {
		return nil, err
	}

	splits := t.cfg.Topics.Intake != "" && entry == ""
	if t.file() == "" && len(t.keys) == 0 && entry == "" {
		splits = true
		t.cfg.FollowLedger(ledger.Rules{Empty: true})
	} else if len(t.keys) == 0 && t.scope == "" {
		t.progress("using the rules of the flow %s; name another with --scope", scope)
	}
	if err := setup.ForFiles(t.cfg, scope, setup.Rule{ID: wanted.ID}, t.lenient); err != nil {
		return nil, err
	}
	return trialOfFiles(t.cfg, scope, entry, splits)
}

func needsRecord(id rules.ID) bool {
	return id.Extractor == msgkey.RecordKey || id.Extractor == msgkey.Headers || id.Extractor == msgkey.Header || len(id.Headers) > 0
}

// takeTopic returns the entry of --topic in topics.ids, or "". If the topic has a fixed scope, it sets scope.
func (t *tryCommand) takeTopic(scope *topics.Scope) (string, error) {
	router, err1 := t.cfg.Router()
	set, err2 := t.cfg.Rules()
	if err := cmp.Or(err1, err2); err != nil {
		return "", err
	}

	id, listed := set.ID(t.topic)
	fixed, isFixed := router.FixedScope(t.topic)
	switch {
	case len(t.keys) > 0:
		return "", errors.New("the topic says where the ID is: omit --id")
	case !router.IsRaw(t.topic):
		return "", fmt.Errorf("%.100q is not filtered under this configuration; check its spelling and --config", t.topic)
	case listed && needsRecord(id):
		return "", fmt.Errorf("%s has its ID in %s, and a file has no record key or headers; try the topic itself", t.topic, id)
	case listed:
		return id.String(), nil
	case isFixed && t.scope != "" && *scope != fixed:
		return "", fmt.Errorf("%s has the fixed scope %s: omit --scope", t.topic, fixed)
	case isFixed:
		*scope = fixed
	}
	return "", nil
}

// trialOfFiles judges files by an entry of topics.ids, or without one by their flow.
func trialOfFiles(cfg *config.Config, scope topics.Scope, entry string, splits bool) (*try.FileOptions, error) {
	const listed = "raw-ingest.files" // setup.ForFiles has set the default names
	cfg.Topics.IDs = nil
	if entry != "" {
		cfg.Topics.IDs = map[string]string{listed: entry}
	}
	o, err1 := fileOptions(cfg, scope, splits)
	set, err2 := cfg.Rules()
	if err := cmp.Or(err1, err2); err != nil {
		return nil, err
	}
	e, err := app.NewEvaluator(cfg, set)
	if err != nil {
		return nil, err
	}

	o.Flow, _ = set.FlowOn(listed, scope.String()) // fileOptions has found its rule
	o.Reader = files.NewReader(cfg.Topics.MaxRecordBytes, o.Flow)
	o.Keyer = o.Keyer.OnTopic(listed)
	e.Keyer = o.Keyer
	o.Rules = try.Rules{NewDecoder: func() try.Decoder { return e.Topic(setup.FilesTopic) }, Decide: e.Decide}
	return o, nil
}

// fileOptions says how a flow's files are read.
func fileOptions(cfg *config.Config, scope topics.Scope, splits bool) (*try.FileOptions, error) {
	set, err := cfg.Rules()
	if err != nil {
		return nil, err
	}
	flow, known := set.Flow(scope.String())
	if !known {
		return nil, fmt.Errorf("no rule matches the flow %s; name another with --scope", scope)
	}
	o := &try.FileOptions{Scope: scope, Keyer: rules.NewKeyer(set), Flow: flow, Reader: files.NewReader(cfg.Topics.MaxRecordBytes, flow)}
	if splits && flow.Splits() {
		o.Stage = &intake.Planner{Rules: set, MaxRecord: cfg.Topics.MaxRecordBytes}
	}
	return o, nil
}

func scopeFlag(text string, into *topics.Scope) givenFlag {
	return givenFlag{"scope", text, func(text string) (err error) {
		if *into, err = topics.ParseScope(text); err != nil {
			return topics.ErrScope
		}
		return nil
	}}
}

// printFiles writes one document at a time, because there can be a million.
func (p *program) printFiles(r *try.FileReport) error {
	var err error
	w := bufio.NewWriterSize(p.stdout, 64<<10)
	switch p.output {
	case outputJSON:
		err = writeFilesJSON(terminalSafe{w}, *r)
	case outputCSV:
		err = writeFilesCSV(csv.NewWriter(w), r)
	default:
		err = r.Print(w)
	}
	return cmp.Or(err, w.Flush())
}

func writeFilesJSON(w io.Writer, r try.FileReport) error {
	documents := r.Documents
	r.Documents = nil
	head, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	fmt.Fprintf(w, "%s,\n  \"documents\": [", bytes.TrimSuffix(head, []byte("\n}")))
	separator := ""
	for _, d := range documents {
		line, err := json.Marshal(d)
		if err != nil {
			return err
		}
		fmt.Fprintf(w, "%s\n    %s", separator, line)
		separator = ","
	}
	_, err = io.WriteString(w, "\n  ]\n}\n")
	return err
}

func writeFilesCSV(w *csv.Writer, r *try.FileReport) error {
	header := strings.Fields("file line part verdict reason cause number key original.file original.line original.part bankAccount changeCount changes")
	record := make([]string, len(header)+2)
	row := func(outcome, typeName string, cells ...string) {
		clear(record)
		record[len(header)] = outcome // last, because scripts may count the columns
		record[len(header)+1] = noFormula(typeName)
		for i := range cells {
			record[i] = noFormula(cells[i])
		}
		_ = w.Write(record) // w.Error has it
	}
	number := func(n int) string { return strings.TrimPrefix(strconv.Itoa(n), "0") }
	row("outcome", "type", header...)
	for _, d := range r.Documents {
		cells := []string{d.File, number(d.Line), number(d.Part), d.Verdict, d.Reason, d.Cause, d.Number, d.Key}
		if o := d.Original; o != nil {
			cells = append(cells, o.File, number(o.Line), number(o.Part))
		}
		if d.Fields != nil {
			changes := make([]string, len(d.Changes))
			for i := range changes {
				changes[i] = d.Changes[i].String()
			}
			cells = append(cells, d.BankAccount, number(d.ChangeCount), cmp.Or(strings.Join(changes, " | "), d.Summary))
		}
		row(d.Outcome, d.Type, cells...)
	}
	for _, s := range r.Skipped {
		row("", "", s.File, "", "", "SKIPPED", "", s.Cause)
	}
	w.Flush()
	return w.Error()
}
