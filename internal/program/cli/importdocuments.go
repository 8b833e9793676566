package cli

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"dedupledger/internal/program/app"
	"dedupledger/internal/program/command/files"
	"dedupledger/internal/program/command/importer"
	"dedupledger/topics"
)

func (p *program) importDocuments(c *cobra.Command, names []string, o *importer.Order) error {
	scope, err := topics.ParseScope(o.Scope)
	if err != nil {
		return usage(c, errors.New("--documents needs the flow that receives such files, as in --scope acme:as2"))
	}
	if err := refuseFlags(c, "is for a file of keys; documents get the windows of their flow", "window"); err != nil {
		return usage(c, err)
	}
	folder, _ := filepath.Abs(names[0])
	// The slash tells it from a file of keys, and from ledger.ReleaseClient.
	o.Name, o.Reason = fmt.Sprintf("%.199s/", files.Quote(filepath.Base(folder))), cmp.Or(strings.TrimSpace(o.Reason), "processed documents")
	cfg, err1 := p.loadHub("postgres.url")
	o.Actor, err = p.actor()
	if err := cmp.Or(checkReason(c, o.Reason, o.DryRun), err1, err); err != nil {
		return err
	}
	o.Topic, err = topicFlag(c, cfg, o.Topic)
	if err != nil {
		return err
	}
	from, err := fileOptions(cfg, scope, cfg.Topics.Intake != "")
	if err != nil {
		return usage(c, err)
	}
	if keyer := from.Keyer.OnTopic(o.Topic); keyer.Listed() {
		from.Keyer = keyer
		from.Stage = nil // its values are no batches
	}
	go paceCollector(c.Context(), filesGC())
	bar := newStepBar(p)
	if from.Listing, err = p.listFiles(c, names, files.ByTime, bar); err != nil {
		return err
	}
	p.warnOfTimes(from.Listing)
	o.OnTenant = p.tenantCheck(cfg).Check
	from.Progress = bar.showIfSlow
	report, err := app.ImportDocuments(c.Context(), cfg, o, from, p.logger(cfg))
	if bar.clear(); report == nil {
		return err
	}
	if err != nil {
		err = fmt.Errorf("stopped after %d of %d files, so repeat the import: %w", report.Files, len(from.Listing.Paths), err)
	}
	if report.Unsplit > 0 {
		p.note("warning: this flow does not split batches, so %s with several messages got one verdict each", files.Counted(report.Unsplit, "file"))
	}
	for _, warning := range report.Warnings {
		p.note("warning: %s", warning)
	}
	return cmp.Or(err, p.print(report, report.Print), report.Incomplete())
}

// warnOfTimes warns of times at which the files cannot have been processed.
func (p *program) warnOfTimes(l *files.Listing) {
	const copyingOne = 50 * time.Millisecond
	last := len(l.Times) - 1
	oldest, newest := time.UnixMicro(l.Times[0]), time.UnixMicro(l.Times[last])
	if newest.Sub(oldest) < time.Duration(last)*copyingOne {
		p.note("warning: the files have nearly the same time, so versions may be read in the wrong order; copy a folder with cp -p or rsync -t")
	}
	if time.Until(newest) > time.Minute {
		p.note("warning: files with a time in the future, such as %s, count as processed now", files.Quote(l.Paths[last]))
	}
}
