// Package diff formats payloads for reading and compares them line by line.
package diff

import (
	"bytes"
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

// Show returns the rows of one payload, and notes on what they leave out.
func Show(payload []byte) (rows []client.DiffRow, notes []string) {
	text, why := lines(payload)
	if why != "" {
		return nil, []string{"The payload " + why + ". Download it to read it."}
	}
	for i := range min(len(text), maxRows+1) {
		rows = append(rows, client.DiffRow{Copy: line(text, i)})
	}
	return truncate(rows)
}

// Compare returns two payloads side by side, and notes on what the rows leave out.
func Compare(original, resent []byte) (rows []client.DiffRow, notes []string) {
	const advice = ". Download both payloads to compare them."
	a, why := lines(original)
	if why != "" {
		return nil, []string{"The original " + why + advice}
	}
	b, why := lines(resent)
	if why != "" {
		return nil, []string{"The copy " + why + advice}
	}
	t := table{a: a, b: b}
	changes := lcs.DiffLines(a, b)
	for _, change := range changes {
		t.addEqual(change.Start)
		t.addChanged(change.End, change.ReplEnd)
	}
	t.addEqual(len(a))
	rows, notes = truncate(t.rows)
	switch {
	case bytes.Equal(original, resent):
		notes = append(notes, "The payloads are identical.")
	case len(changes) == 0:
		notes = append(notes, "The payloads differ only in white space, line endings or character encoding.")
	}
	return rows, notes
}

func truncate(all []client.DiffRow) (rows []client.DiffRow, notes []string) {
	if len(all) <= maxRows {
		return all, nil
	}
	return all[:maxRows], []string{fmt.Sprintf("Only the first %d rows are shown. Download the payload to see the rest.", maxRows)}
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
