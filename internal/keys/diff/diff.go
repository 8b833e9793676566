// Package diff formats payloads for reading and compares them, by field and by line.
package diff

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/aymanbagabas/go-udiff/lcs"

	"dedupledger/client"
	"dedupledger/internal/keys/doctype"
)

const (
	maxBytes     = 1 << 20 // per payload
	maxRows      = 2000
	contextLines = 3 // equal lines on each side of a change
)

const (
	identical    = "The payloads are identical."
	avroNote     = "Avro is shown as JSON."
	downloadBoth = ". Download both payloads to compare them."
)

// Unchecked is the note for a comparison that could not be made.
const Unchecked = "The bank account could not be checked."

// Result is a payload as rows, or two side by side.
type Result struct {
	Changes     []client.FieldChange // the first of ChangeCount
	ChangeCount int
	Bank        string // of a comparison: client.BankChanged, BankUnchanged or BankUnchecked
	finding     string // the note that stands for the changes if there are none
	types       *doctype.Catalog

	Rows  []client.DiffRow
	Notes []string // what the rows leave out
	// Incomplete means that the rows may lack content or changes.
	Incomplete bool
}

// Show returns the rows of one document.
func Show(d *Document) Result {
	if d.why != "" {
		return refusal("The payload "+d.why+". Download it to read it.").noting(d.avro, avroNote)
	}
	var rows []client.DiffRow
	text := lines(d.text)
	for i := range min(len(text), maxRows+1) {
		rows = append(rows, client.DiffRow{Copy: line(text, i)})
	}
	return truncate(rows).
		noting(d.packed, "This is the document inside the payload's container.").
		noting(len(d.companions) > 0, "The package has further files or a mail's text. Download it to read them.").
		noting(d.avro, avroNote)
}

// Compare returns two documents side by side.
func Compare(original, resent *Document) Result {
	r := compare(original, resent)
	if r.Bank = cmp.Or(r.Bank, client.BankUnchanged); len(r.Changes) > 0 && r.Changes[0].BankAccount {
		r.Bank = client.BankChanged
	}
	return r.noting(original.avro || resent.avro, avroNote)
}

func compare(original, resent *Document) Result {
	const advice = ". " + Unchecked + " Download both payloads to compare them."
	switch {
	case original.why != "" && original.content == resent.content && original.pdf == resent.pdf:
		finding := sameFields(original, resent, false)
		return Result{Notes: []string{finding}, finding: finding}
	case original.why != "":
		return refusal("The original " + original.why + advice)
	case resent.why != "":
		return refusal("The copy " + resent.why + advice)
	}
	a, b := original.text, resent.text
	unwrapped := original.envelopes != resent.envelopes || (original.encoded || resent.encoded) && original.inner != resent.inner
	if unwrapped {
		a, b = original.inner, resent.inner
	}
	rows, linesDiffer := compareLines(a, b)
	r := truncate(rows).
		noting(original.packed || resent.packed, "Only the documents inside are shown, not PDF pages, signatures or compression.").
		noting(unwrapped, "Only the documents inside the envelopes are compared.")
	r.types = resent.types
	r.compareFields(original.inner, resent.inner)
	if others := original.pdf.changesTo(resent.pdf); others != nil {
		r.Changes, r.ChangeCount = append(r.Changes[:min(len(r.Changes), maxChanges-len(others))], others...), r.ChangeCount+len(others)
		r.Bank = client.BankUnchecked
		r.finding = strings.TrimSpace("The PDF's pages or attachments differ, and may show another bank account" + downloadBoth + " " + r.finding)
	}
	r.compareCompanions(original, resent)
	if r.ChangeCount == 0 && r.finding == "" {
		r.finding = sameFields(original, resent, linesDiffer)
	}
	return r.noting(r.finding != "", r.finding)
}

func compareLines(a, b string) (rows []client.DiffRow, differ bool) {
	t := table{a: lines(a), b: lines(b)}
	changes := lcs.DiffLines(t.a, t.b)
	for _, change := range changes {
		t.addEqual(change.Start, contextLines)
		t.addChanged(change.End, change.ReplEnd)
	}
	t.addEqual(len(t.a), 0)
	return t.rows, len(changes) > 0
}

// compareFields falls back to lines if either document cannot be split into fields.
func (r *Result) compareFields(original, resent string) {
	if original == resent {
		return
	}
	a, b := parseWith(original, r.types), parseWith(resent, r.types)
	if a == nil || b == nil {
		if a, b = textTree(original), textTree(resent); a.full() || b.full() {
			r.finding, r.Bank, r.Incomplete = "The documents have too many fields to list the changes. "+Unchecked, client.BankUnchecked, true
			return
		}
	}
	defer r.keepComparable(a, b, resent)
	if a.kind() == b.kind() {
		r.listChanges(a, b)
		if r.ChangeCount > 0 && !r.Changes[0].BankAccount && r.finding == "" && (r.mayHideAccount(a, original) || r.mayHideAccount(b, resent)) {
			r.Bank, r.finding = client.BankUnchecked, Unchecked+" "+b.whyUnchecked()
		}
		return
	}
	r.Changes = changedAccounts(a, b)
	r.ChangeCount, r.Bank = len(r.Changes), client.BankUnchecked
	r.finding = fmt.Sprintf("The documents have different formats, %s and %s. Of their fields, only IBANs are compared.", a.kind(), b.kind())
}

func (r *Result) mayHideAccount(t *tree, text string) bool {
	return !t.isPlainJSON(text, r.types) && !t.showsAccounts(text)
}

// sameFields says how payloads differ whose fields are equal.
func sameFields(original, resent *Document, linesDiffer bool) string {
	switch {
	case original.payload == resent.payload:
		return identical
	case original.decoded == resent.decoded:
		return "The payloads differ only in their schema or encoding."
	case original.content == resent.content:
		return "The payloads differ only in their containers."
	case original.body != resent.body && (linesDiffer || original.envelopes+resent.envelopes != ""):
		return "Possibly a repair of a rejected copy: no field has changed, only the envelope or the formatting differs."
	case linesDiffer || original.envelopes+resent.envelopes != "":
		return "No field has changed: only the envelope or the formatting differs."
	case original.packed || resent.packed:
		return "The documents differ only in white space, line endings or character encoding."
	}
	return "The payloads differ only in white space, line endings or character encoding."
}

func (r Result) noting(applies bool, note string) Result {
	if applies {
		r.Notes = append(r.Notes, note)
	}
	return r
}

func refusal(note string) Result {
	return Result{Notes: []string{note}, finding: note, Bank: client.BankUnchecked, Incomplete: true}
}

func truncate(all []client.DiffRow) Result {
	if len(all) <= maxRows {
		return Result{Rows: all}
	}
	note := fmt.Sprintf("Only the first %d rows are shown. Download the payload to see the rest.", maxRows)
	return Result{Rows: all[:maxRows], Notes: []string{note}, Incomplete: true}
}

func line(text []string, i int) *client.DiffLine {
	return &client.DiffLine{Number: i + 1, Parts: []string{text[i]}}
}

// table aligns two texts. It stops growing once it exceeds maxRows.
type table struct {
	a, b []string
	i, j int // next line of a and of b
	rows []client.DiffRow
}

// addEqual shows the lines that follow a change, and the last few before end.
func (t *table) addEqual(end, last int) {
	first := t.i + min(len(t.rows), 1)*contextLines
	for ; t.i < end && len(t.rows) <= maxRows; t.i, t.j = t.i+1, t.j+1 {
		if n := end - last - t.i; t.i == first && n > 1 {
			t.rows = append(t.rows, client.DiffRow{Omitted: n})
			if t.i, t.j = t.i+n, t.j+n; t.i == end {
				return
			}
		}
		t.rows = append(t.rows, client.DiffRow{Original: line(t.a, t.i), Copy: line(t.b, t.j)})
	}
}

func (t *table) addChanged(endA, endB int) {
	for (t.i < endA || t.j < endB) && len(t.rows) <= maxRows {
		row := client.DiffRow{Changed: true}
		if t.i < endA {
			row.Original = line(t.a, t.i)
			t.i++
		}
		if t.j < endB {
			row.Copy = line(t.b, t.j)
			t.j++
		}
		if row.Original != nil && row.Copy != nil {
			row.Original.Parts, row.Copy.Parts = markWords(t.a[t.i-1], t.b[t.j-1])
		}
		t.rows = append(t.rows, row)
	}
}

var word = regexp.MustCompile(`[\pL\pN]+|.`)

// markWords splits two lines into alternating equal and changed parts.
func markWords(lineA, lineB string) (partsA, partsB []string) {
	a, b := word.FindAllString(lineA, -1), word.FindAllString(lineB, -1)
	at := 0
	for _, d := range lcs.DiffLines(a, b) {
		equal := strings.Join(a[at:d.Start], "")
		partsA = append(partsA, equal, strings.Join(a[d.Start:d.End], ""))
		partsB = append(partsB, equal, strings.Join(b[d.ReplStart:d.ReplEnd], ""))
		at = d.End
	}
	rest := strings.Join(a[at:], "")
	return append(partsA, rest), append(partsB, rest)
}
