package demo

import (
	"context"
	"errors"
	"slices"

	"dedupledger/internal/config"
	"dedupledger/internal/program/command/send"
	"dedupledger/ledger"
)

// documentsShown limits the list of a user's files. The console has them all.
const documentsShown = 40

const filesScope = "demo:files"

// showFiles filters the user's files in place of the tour. Nothing generated joins them.
func (d *demo) showFiles(ctx context.Context) error {
	cfg, _, err := config.Load(d.filter.config, nil)
	if err != nil {
		return err
	}
	alive, cancel := d.filter.alive(ctx)
	defer cancel()
	report, err := send.Run(alive, &send.Options{
		Config: cfg, Listing: d.Files, Topic: rawTopic, Scope: filesScope, Wait: partWithin, MustWait: true, Progress: d.Bar,
	})
	if d.ClearBar(); report == nil || alive.Err() != nil {
		return errors.Join(err, context.Cause(alive))
	}
	err = errors.Join(err, d.printFiles(*report))
	if d.shown = true; d.Exit {
		return err
	} else if err != nil {
		d.line("%s", err)
	}
	d.line("")
	d.line("The demo stays up; Ctrl-C ends it. To send more files:")
	d.line("   %s send -c %s --scope %s FILE", d.Command, d.filter.config, filesScope)
	d.line("")
	d.line("Open your review queue: %s", d.filter.link("/review"))
	if ended := d.stayUp(ctx); ended != nil {
		return d.withLog(ended)
	}
	return err
}

func (d *demo) printFiles(r send.Report) error {
	summary, all := r.Summary(), len(r.Documents)
	if all > documentsShown {
		r.Documents = slices.DeleteFunc(r.Documents, func(x send.Result) bool { return x.Verdict == ledger.New.String() })
		r.Documents = r.Documents[:min(len(r.Documents), documentsShown)]
	}
	d.line("")
	err := r.Print(d.out)
	if more := all - len(r.Documents); more > 0 {
		d.line("... and %s more", thousands(more))
	}
	for _, note := range r.Notes() {
		d.line("%s", note)
	}
	d.line("%s", summary)
	return err
}
