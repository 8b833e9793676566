package importer

import (
	"fmt"
	"io"
	"strings"
	"time"
)

// States of an import, in dedup_action and in the report.
const (
	stateBegun       = "begun"
	stateDone        = "done"
	stateInterrupted = "interrupted"
	stateFailed      = "failed"
)

// Report counts lines by outcome. Imported, Known, Expired, Future and Bad add up to
// Lines.
type Report struct {
	File      string  `json:"file"`
	SHA256    string  `json:"sha256,omitempty"` // of the file, where it was read to its end
	State     string  `json:"state"`
	DryRun    bool    `json:"dryRun"`
	Lines     int64   `json:"lines"` // excluding blank lines and the header
	Imported  int64   `json:"imported"`
	Known     int64   `json:"known"`     // the ledger has a row of the key; left alone
	OtherHash int64   `json:"otherHash"` // of Known: with another payload hash
	Expired   int64   `json:"expired"`
	Future    int64   `json:"future"`
	Bad       int64   `json:"bad"`
	Opaque    int64   `json:"opaque"`            // keys that became hdr:...
	Suspect   int64   `json:"suspect,omitempty"` // keys that their flow's extractors cannot produce
	AtMost    bool    `json:"atMost,omitempty"`  // Imported is an upper bound: a dry run exceeded maxRepeats
	Seconds   float64 `json:"seconds"`
	PerSecond float64 `json:"perSecond"` // lines
}

func (r *Report) took(d time.Duration) {
	r.Seconds = d.Seconds()
	if d > 0 {
		r.PerSecond = float64(r.Lines) / d.Seconds()
	}
}

func counted(n int64, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}

// Print writes the report as text.
func (r *Report) Print(w io.Writer) error {
	var b strings.Builder
	effect, stored := "their copies are duplicates from now on", "stored"
	if r.DryRun {
		effect, stored = "their copies would be duplicates", "would be stored"
	}
	if r.Suspect > 0 {
		effect += ", but see the warning below"
	}
	fmt.Fprintf(&b, "%s: %s in %.1f s, %.0f/s\n", r.File, counted(r.Lines, "line"), r.Seconds, r.PerSecond)
	row := func(name string, n int64, says string) { fmt.Fprintf(&b, "  %-9s %12d  %s\n", name, n, says) }
	row("imported", r.Imported, effect)
	row("known", r.Known, "already in the ledger; unchanged")
	if r.OtherHash > 0 {
		row("", r.OtherHash, "of these have a different payload hash")
	}
	row("expired", r.Expired, "window has ended; skipped")
	row("future", r.Future, "first_seen is in the future; skipped")
	row("bad", r.Bad, "invalid and skipped; the first are listed on stderr")
	if r.Opaque > 0 {
		fmt.Fprintf(&b, "%s of no known format %s as hdr:...; such keys match only records with the same dedup-key header\n", counted(r.Opaque, "key"), stored)
	}
	if r.Suspect > 0 {
		fmt.Fprintf(&b, "warning: %s will not match extracted keys; the first are listed on stderr\n", counted(r.Suspect, "key"))
	}
	if r.AtMost {
		fmt.Fprintf(&b, "more than %d keys: past that limit, a dry run counts repeated keys as imported\n", maxRepeats)
	}
	if r.DryRun {
		b.WriteString("dry run: nothing was changed\n")
	}
	if _, err := io.WriteString(w, b.String()); err != nil {
		return fmt.Errorf("printing the report: %w", err)
	}
	return nil
}
