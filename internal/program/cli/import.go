package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/config"
	"dedupledger/internal/feature/archive"
	"dedupledger/internal/keys/rules"
	"dedupledger/internal/program/app"
	"dedupledger/internal/program/command/importer"
)

func newImport(p *program) *cobra.Command {
	var o importer.Order
	var window, documents string
	c := &cobra.Command{
		Use:   "import --documents FOLDER... --scope SCOPE | FILE|DIRECTORY|- --reason WHY",
		Short: "import documents or keys that another system has accepted",
		Long: "Registers messages that another system has accepted, so that their resends are duplicates.\n\n" +
			"--documents reads processed files as `dedup try` does, and registers what the filter would have\n" +
			"delivered, in the order of the files' times, which also start the windows. It sends nothing. Other\n" +
			"changed copies are only listed. So are unreadable files, and the exit code is then 1. It is also 1\n" +
			"if a file is dated before 1990, or if everything has expired.\n\n" +
			"FILE is CSV with the header scope,key,sha256,first_seen and optionally window, in any order, or JSON\n" +
			"with these fields. Exports from psql and Excel are read as they are, also with gzip.\n\n" +
			"scope is TENANT:FLOW. key is a message key; any other text becomes hdr:TEXT. sha256 is the\n" +
			"payload hash in 64 hex digits. first_seen is a time, a date or Unix time. window is a duration\n" +
			"counted from first_seen; it defaults to --window, then to the flow's rules.\n\n" +
			"Expired, future and already known keys are counted and skipped. Invalid lines are reported and\n" +
			"skipped, and the exit code is then 1. Importing a file again changes nothing. The filter may keep\n" +
			"running.\n\n" +
			"A DIRECTORY from `dedup tenant export` moves that tenant here, with its hashes, aliases and versions.\n\n" +
			"Needs postgres.url and flows. The key rules must match the active ones.",
		Example: "  dedup import --documents processed/ --scope acme:as2 -c /etc/dedup.yaml\n" +
			"  dedup import --dry-run legacy-as2.csv -c /etc/dedup.yaml\n" +
			"  dedup import cache.jsonl.gz --window 90d --reason 'cache of the old AS4 gateway' -c /etc/dedup.yaml",
		Annotations: map[string]string{heading: underKeep, opens: opensAll},
		Args:        arguments(oneFile),
		RunE: func(c *cobra.Command, args []string) error {
			if c.Flags().Changed("documents") {
				return p.importDocuments(c, append([]string{documents}, args...), &o)
			}
			if err := checkReason(c, o.Reason, o.DryRun); err != nil {
				return err
			}
			if info, err := os.Stat(args[0]); err == nil && info.IsDir() {
				if err := refuseFlags(c, "is not for a tenant's export", "topic"); err != nil {
					return usage(c, err)
				}
				return p.importTenant(c, &archive.ImportOptions{Dir: args[0], Reason: o.Reason, DryRun: o.DryRun})
			}
			if err := readWindow(c, window, rules.MaxWindow, &o.Window); err != nil {
				return err
			}
			return p.importFile(c, args[0], window, &o)
		},
	}
	c.Flags().SortFlags = false
	c.Flags().StringVar(&documents, "documents", "", "`FOLDER` of files that were processed")
	c.Flags().StringVar(&o.Scope, "scope", "", "`TENANT:FLOW` that receives such files")
	c.Flags().StringVar(&o.Topic, "topic", "", topicUsage+"; in a FILE, a key can then be the bare ID")
	c.Flags().StringVar(&window, "window", "", "`DURATION` of the window for lines without one, 1s to 400d")
	c.Flags().StringVar(&o.Reason, "reason", "", "`WHY` you are doing this; recorded in dedup_action")
	c.Flags().BoolVar(&o.DryRun, "dry-run", false, "count what would be done, change nothing")
	return c
}

func oneFile(c *cobra.Command, args []string) error {
	if c.Flags().Changed("documents") {
		return nil
	}
	if len(args) != 1 {
		return fmt.Errorf("expected one FILE, or - for stdin, got %d arguments", len(args))
	}
	return refuseFlags(c, "needs --documents FOLDER", "scope")
}

func readWindow(c *cobra.Command, text string, longest time.Duration, into *time.Duration) error {
	if !c.Flags().Changed("window") {
		return nil
	}
	w, err := setting.DurationWithin(text, rules.MinWindow, longest)
	switch {
	case err != nil:
		return usage(c, fmt.Errorf("--window %q: %w", text, err))
	case w%time.Second != 0:
		return usage(c, fmt.Errorf("--window %q: write whole seconds", text))
	}
	*into = w
	return nil
}

func (p *program) importFile(c *cobra.Command, name, window string, o *importer.Order) error {
	cfg, err := p.loadHub("postgres.url")
	if err != nil {
		return err
	}
	if err := readWindow(c, window, app.LongestImported(cfg), &o.Window); err != nil {
		return fmt.Errorf("%w; months.keep limits the window", err)
	}
	o.Topic, err = topicFlag(c, cfg, o.Topic)
	if err != nil {
		return err
	}
	if o.Actor, err = p.actor(); err != nil {
		return err
	}
	end, err := p.input(name, o)
	if err != nil {
		return err
	}
	defer end()
	o.Say = p.progress
	o.OnTenant = p.tenantCheck(cfg).Check
	o.Bad = func(problem setting.Problem) { p.note("%s", problem.Error()) }
	o.Warn = func(problem setting.Problem) { p.note("warning: %s", problem.Error()) }
	report, failed := app.Import(c.Context(), cfg, o, p.logger(cfg))
	if report != nil {
		if err := p.print(report, report.Print); err != nil {
			return errors.Join(failed, err)
		}
	}
	if failed != nil {
		return failed
	}
	if report.Bad > 0 {
		return fmt.Errorf("%d of %d lines are invalid: fix them and import the file again; lines already imported are skipped", report.Bad, report.Lines)
	}
	if report.Lines > 0 && report.Expired+report.Future == report.Lines {
		return errors.New("nothing was imported, because every line has expired or lies in the future: check first_seen and the window")
	}
	return nil
}

// tenantCheck notes each new tenant on stderr.
func (p *program) tenantCheck(cfg *config.Config) *app.TenantCheck {
	return &app.TenantCheck{Config: cfg, Say: func(text string) { p.note("%s", text) }}
}

// input opens a file, or takes stdin for "-".
func (p *program) input(name string, o *importer.Order) (end func(), err error) {
	if name == "-" {
		o.Name, o.In = "stdin", p.stdin
		return func() {}, nil
	}
	f, err := os.Open(name)
	if err != nil {
		return nil, fmt.Errorf("opening the file: %w", err)
	}
	o.Name, o.In = filepath.Base(name), f
	if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
		o.Size = info.Size()
	}
	return func() { _ = f.Close() }, nil // it was read only
}
