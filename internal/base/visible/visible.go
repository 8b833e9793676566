// Package visible makes a partner's text safe to show to a person.
package visible

import (
	"fmt"
	"strings"
	"unicode"
)

// Text spells out characters that would hide a change or reorder the line.
func Text(line string) string {
	var b strings.Builder
	for _, r := range line {
		if unicode.IsPrint(r) || r == '\t' {
			b.WriteRune(r)
		} else {
			fmt.Fprintf(&b, "⟨U+%04X⟩", r)
		}
	}
	return b.String()
}
