package diff

import (
	"fmt"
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
	switch first := changed[0]; {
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
