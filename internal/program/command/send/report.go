package send

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"dedupledger/internal/core/review"
	"dedupledger/internal/program/command/files"
	"dedupledger/ledger"
)

// Report is the result of Run, and the JSON of `dedup send`.
type Report struct {
	Topic      string          `json:"topic"`
	Order      string          `json:"order"`
	Sent       int             `json:"sent"`                 // records; a batch is one
	NoVerdicts string          `json:"noVerdicts,omitempty"` // why none was read
	Documents  []Result        `json:"documents"`
	Skipped    []files.Skipped `json:"skipped"`
	Warnings   []string        `json:"warnings,omitempty"`
}

// Result is a record that was sent, or a part of one.
type Result struct {
	files.Source
	Place   string `json:"place"` // in the raw topic; without a verdict, where it was sent
	Verdict string `json:"verdict,omitempty"`
	Reason  string `json:"reason,omitempty"`
	Key     string `json:"key,omitempty"`
	Output  string `json:"output,omitempty"`
	Outcome string `json:"outcome,omitempty"`

	outcome ledger.Outcome
}

func (r *Report) add(sent []Result, verdicts map[string][]Result) {
	r.Sent = len(sent)
	for _, s := range sent {
		parts := verdicts[s.Place]
		slices.SortFunc(parts, func(a, b Result) int { return cmp.Compare(a.Part, b.Part) })
		for _, p := range parts {
			p.File, p.Line = s.File, s.Line
			r.Documents = append(r.Documents, p)
		}
		if len(parts) == 0 || len(parts) < parts[0].Parts {
			r.Documents = append(r.Documents, s)
		}
	}
}

// Print writes a line for each document.
func (r *Report) Print(w io.Writer) error {
	width := 0
	for i := range r.Documents {
		width = max(width, len(r.Documents[i].Place))
	}
	for i := range r.Documents {
		d, note := &r.Documents[i], ""
		if topic, _, _ := strings.Cut(d.Output, "/"); topic != "" {
			note = " → " + topic
		}
		if d.Verdict == ledger.Invalid.String() || d.Verdict == ledger.Drift.String() && d.Reason != "" {
			note += " (" + d.Reason + ")"
		}
		if _, err := fmt.Fprintf(w, "%-11s  %-7s  %-*s  %s%s\n", cmp.Or(d.Outcome, "sent"), d.Verdict, width, d.Place, d.Source, note); err != nil {
			return err
		}
	}
	return nil
}

// Notes returns a line for each skipped file and each warning.
func (r *Report) Notes() (lines []string) {
	for _, s := range r.Skipped {
		lines = append(lines, "skipped "+s.String())
	}
	for _, w := range r.Warnings {
		lines = append(lines, "warning: "+w)
	}
	return lines
}

// Summary gives the counts in one line.
func (r *Report) Summary() string {
	var counts review.OutcomeCounts
	for i := range r.Documents {
		if d := &r.Documents[i]; d.Verdict != "" {
			counts[d.outcome]++
		}
	}
	text := fmt.Sprintf("%s sent to %s, %s", files.Counted(r.Sent, "record"), r.Topic, r.Order)
	if counts == (review.OutcomeCounts{}) {
		return text
	}
	return text + ": " + counts.Outcomes().String()
}
