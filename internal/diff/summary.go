package diff

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"dedupledger/client"
)

const (
	summaryLead = 25 // characters before the first change
	summarySide = 60 // characters of each side
)

// Summary describes the result of Compare in one line, such as QTY+21:5' → QTY+21:6'.
func (r Result) Summary() string {
	var changed []client.DiffRow
	for _, row := range r.Rows {
		if row.Changed {
			changed = append(changed, row)
		}
	}
	if len(changed) == 0 {
		if len(r.Notes) == 0 {
			return ""
		}
		sentence, _, _ := strings.Cut(r.Notes[len(r.Notes)-1], ". ")
		return strings.TrimSuffix(sentence, ".")
	}
	var text string
	switch first := changed[max(0, slices.IndexFunc(changed, inDocument))]; {
	case first.Original == nil:
		text = "added " + excerpt(first.Copy)
	case first.Copy == nil:
		text = "removed " + excerpt(first.Original)
	default:
		text = excerpt(first.Original) + " → " + excerpt(first.Copy)
	}
	switch more := len(changed) - 1; {
	case r.Incomplete:
		return fmt.Sprintf("%s (and at least %d more lines)", text, more)
	case more == 1:
		return text + " (and 1 more line)"
	case more > 1:
		return fmt.Sprintf("%s (and %d more lines)", text, more)
	}
	return text
}

// envelopeLine matches the lines of EDIFACT, X12 and SBDH that change with every transmission.
var envelopeLine = regexp.MustCompile(`^\s*(UN[ABGHTEZ][^\pL]|(ISA|GS|ST|SE|GE|IEA)[^\pL\pN\s]|<(\w+:)?(InstanceIdentifier|CreationDateAndTime)>)`)

// inDocument reports whether a change lies outside the envelope. Those are shown first.
func inDocument(row client.DiffRow) bool {
	return !envelopeLine.MatchString(strings.Join(cmp.Or(row.Copy, row.Original).Parts, ""))
}

// excerpt shortens a line around its first change.
func excerpt(l *client.DiffLine) string {
	text := []rune(strings.TrimLeft(strings.Join(l.Parts, ""), " \t"))
	if lead := len([]rune(strings.TrimLeft(l.Parts[0], " \t"))); len(text) > summarySide && len(l.Parts) > 1 && lead > summaryLead {
		text = append([]rune{'…'}, text[lead-summaryLead:]...)
	}
	if len(text) > summarySide {
		text = append(text[:summarySide-1], '…')
	}
	return string(text)
}
