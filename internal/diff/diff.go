// Package diff formats payloads for reading and compares them line by line.
package diff

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/aymanbagabas/go-udiff/lcs"

	"dedupledger/client"
)

const (
	maxBytes     = 1 << 20 // per payload
	maxRows      = 2000
	contextLines = 10 // equal lines on each side of a change
)

const (
	identical = "The payloads are identical."
	asJSON    = "Avro is shown as JSON."
)

// Result is a payload as rows, or two side by side.
type Result struct {
	Rows  []client.DiffRow
	Notes []string // what the rows leave out
	// Incomplete means that the rows may lack content or changes.
	Incomplete bool
}

// Show returns the rows of one document.
func Show(d *Document) Result {
	if d.why != "" {
		return refusal("The payload "+d.why+". Download it to read it.").noting(d.avro, asJSON)
	}
	var rows []client.DiffRow
	text := lines(d.text)
	for i := range min(len(text), maxRows+1) {
		rows = append(rows, client.DiffRow{Copy: line(text, i)})
	}
	return truncate(rows).noting(d.packed, "This is the document inside the payload's container.").noting(d.avro, asJSON)
}

// Compare returns two documents side by side.
func Compare(original, resent *Document) Result {
	return compare(original, resent).noting(original.avro || resent.avro, asJSON)
}

func compare(original, resent *Document) Result {
	const advice = ". Download both payloads to compare them."
	switch {
	case original.why != "":
		return refusal("The original " + original.why + advice)
	case resent.why != "":
		return refusal("The copy " + resent.why + advice)
	}
	t := table{a: lines(original.text), b: lines(resent.text)}
	changes := lcs.DiffLines(t.a, t.b)
	for _, change := range changes {
		t.addEqual(change.Start)
		t.addChanged(change.End, change.ReplEnd)
	}
	t.addEqual(len(t.a))
	packed := original.packed || resent.packed
	r := truncate(t.rows).noting(packed, "Only the documents inside are compared, not PDF pages, signatures or compression.")
	switch {
	case original.payload == resent.payload:
		r.Notes = append(r.Notes, identical)
	case original.decoded == resent.decoded:
		r.Notes = append(r.Notes, "The payloads differ only in their schema or encoding.")
	case original.content == resent.content:
		r.Notes = append(r.Notes, "The payloads differ only in their containers.")
	case len(changes) == 0 && packed:
		r.Notes = append(r.Notes, "The documents differ only in white space, line endings or character encoding.")
	case len(changes) == 0:
		r.Notes = append(r.Notes, "The payloads differ only in white space, line endings or character encoding.")
	}
	return r
}

func (r Result) noting(applies bool, note string) Result {
	if applies {
		r.Notes = append(r.Notes, note)
	}
	return r
}

func refusal(note string) Result { return Result{Notes: []string{note}, Incomplete: true} }

func truncate(all []client.DiffRow) Result {
	if len(all) <= maxRows {
		return Result{Rows: all}
	}
	r := refusal(fmt.Sprintf("Only the first %d rows are shown. Download the payload to see the rest.", maxRows))
	r.Rows = all[:maxRows]
	return r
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

func (t *table) addEqual(end int) {
	for start := t.i; t.i < end && len(t.rows) <= maxRows; t.i, t.j = t.i+1, t.j+1 {
		if n := end - contextLines - t.i; t.i == start+contextLines && n > 1 {
			t.rows = append(t.rows, client.DiffRow{Omitted: n})
			t.i, t.j = t.i+n, t.j+n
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
