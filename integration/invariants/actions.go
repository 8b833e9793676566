package invariants

import (
	"fmt"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Copy names one record that an operator action sends.
type Copy struct {
	Action string // "release", "redrive" or "replay ID"
	Of     Place  // the raw record
}

// Actions is what operators asked for, and what came of it.
type Actions struct {
	Due      map[Copy]bool
	Reopened map[Place]bool // accepted records whose window was ended early
	copies   []*Output      // released or replayed
	redriven []Place
}

// CopyAction returns the action that sent a clean record, or "" for the filter's output.
func CopyAction(r *kgo.Record) string {
	if id := Header(r, "dedup-replay-id"); id != "" {
		return "replay " + id
	}
	if Header(r, "dedup-status") == "RELEASED" {
		return "release"
	}
	return ""
}

// RedriveOf returns the raw record of which r is the redriven copy.
func RedriveOf(r *kgo.Record) (Place, bool) {
	text, is := strings.CutPrefix(Header(r, "dedup-action"), "redrive/")
	p, err := ParsePlace(text)
	return p, is && err == nil
}

// AddRedrive counts a redriven copy of a raw record. The copy itself belongs in Sent.
func (o *Observation) AddRedrive(of Place) { o.redriven = append(o.redriven, of) }

// SplitCopies moves released and replayed records out of Outputs, for ActionsOnce.
func (o *Observation) SplitCopies() {
	all := o.Outputs
	o.Outputs = nil
	for _, out := range all {
		if CopyAction(out.Record) == "" {
			o.Outputs = append(o.Outputs, out)
		} else {
			o.copies = append(o.copies, out)
		}
	}
}

// ActionsOnce checks: each action sent exactly the records that were due, once and unchanged.
func ActionsOnce(o *Observation) (faults []error) {
	counts, outputs := map[Copy]int{}, map[Place]*Output{}
	for c := range o.Due {
		counts[c] = 0
	}
	for _, out := range o.Outputs {
		outputs[out.Origin] = out
	}
	for _, p := range o.redriven {
		counts[Copy{"redrive", p}]++
	}
	for _, out := range o.copies {
		counts[Copy{CopyAction(out.Record), out.Origin}]++
		for _, err := range copyFaults(out, outputs[out.Origin], o.Sent[out.Origin]) {
			faults = append(faults, fmt.Errorf("%s of %s: %w", CopyAction(out.Record), out.Origin, err))
		}
	}
	for c, n := range counts {
		if n != 1 || !o.Due[c] {
			faults = append(faults, &Fault{Of: c.Of, Err: fmt.Errorf("%s of %s: sent %d times, due: %v", c.Action, c.Of, n, o.Due[c])})
		}
	}
	return faults
}

// copyFaults compares a copy with the raw record and with the filter's output.
func copyFaults(out, first *Output, s *Sent) []error {
	names, from := []string{"dedup-key", "dedup-scope", "dedup-first-seen-at", "dedup-expires-at", "dedup-payload-sha256"}, Duplicates
	if out.Status() != "RELEASED" {
		names, from = append(names, "dedup-id", "dedup-status"), Clean
	}
	if s == nil || first == nil || first.Kind != from || Header(out.Record, "dedup-payload") != "" {
		return []error{fmt.Errorf("%s is not a whole copy of a record in %s", out, from)}
	}
	faults := differences(out, s)
	for _, name := range names {
		if got, want := Header(out.Record, name), Header(first.Record, name); got != want {
			faults = append(faults, fmt.Errorf("%s is %q, wanted %q", name, got, want))
		}
	}
	return faults
}
