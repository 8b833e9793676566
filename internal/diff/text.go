package diff

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	utf "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// maxLine wraps longer lines, such as embedded attachments, in characters.
const maxLine = 500

// lines formats a payload, or says why it cannot be shown.
func lines(payload []byte) (all []string, why string) {
	if len(payload) > maxBytes {
		return nil, fmt.Sprintf("is too large to show (%.1f MiB; the limit is %d MiB)", float64(len(payload))/(1<<20), maxBytes>>20)
	}
	text, ok := decode(payload)
	if !ok {
		return nil, "is binary"
	}
	for _, l := range format(text) {
		if l == "" {
			all = append(all, "")
		}
		for piece := range slices.Chunk([]rune(l), maxLine) {
			all = append(all, visible(piece))
		}
	}
	return all, ""
}

// decode follows a byte order mark. Without one it reads UTF-8, or else Latin-1,
// the usual character set of EDIFACT.
func decode(payload []byte) (text string, ok bool) {
	fallback := utf.UTF8.NewDecoder()
	if !utf8.Valid(payload) {
		fallback = charmap.ISO8859_1.NewDecoder()
	}
	decoded, _, err := transform.Bytes(utf.BOMOverride(fallback), payload)
	// Higher control characters occur as EDI separators.
	binary := slices.ContainsFunc(decoded, func(b byte) bool { return b < '\a' })
	return string(decoded), err == nil && !binary
}

// visible spells out characters that would hide a change or reorder the line.
func visible(line []rune) string {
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
