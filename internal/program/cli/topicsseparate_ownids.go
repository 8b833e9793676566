package cli

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"dedupledger/internal/program/app"
	"dedupledger/internal/program/command/separate"
	"dedupledger/ledger"
)

// runOwnIDs is `dedup topics separate --own-ids`, once the configuration is loaded.
func (s *separateCommand) runOwnIDs(c *cobra.Command) error {
	o := &s.options
	actor, err := s.actor()
	if err != nil {
		return err
	}
	action := ledger.Action{Actor: actor, Kind: "separate.own_ids", Target: o.Topic, Reason: s.reason, Detail: map[string]any{"ownIds": true}}

	bar := newStepBar(s.program)
	o.Progress = bar.showIfSlow
	report, err := app.SeparateOwnIDs(c.Context(), o, action, s.logger(o.Config))
	if bar.clear(); report == nil {
		return err
	}
	if err == nil && len(report.Undecided) > 0 {
		err = fmt.Errorf("%d held records need a person; the rest is done", len(report.Undecided))
	}
	return cmp.Or(s.print(report, func(w io.Writer) error { return printOwnIDs(w, report) }), err)
}

func printOwnIDs(w io.Writer, r *separate.OwnIDsReport) error {
	var text strings.Builder
	fmt.Fprintf(&text, "Flows in which %s has its own IDs: %d\n", r.Clean, r.Flows)
	if !r.DryRun {
		fmt.Fprintf(&text, "Keys moved: %d\n", r.Moved)
	}
	fmt.Fprintf(&text, "Wrongly held records, appended to their raw topics: %d\n", len(r.Resent))

	if r.DryRun {
		text.WriteString("This was a dry run; nothing was changed.\n")
	} else if len(r.Obsolete) > 0 {
		text.WriteString("Close the old review items of those records, because a release would deliver them twice:\n")
		writeDismissals(&text, r.Obsolete)
	}
	if _, err := io.WriteString(w, text.String()); err != nil {
		return err
	}
	return printUndecided(w, r.Undecided)
}
