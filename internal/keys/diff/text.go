package diff

import (
	"bytes"
	"fmt"
	"slices"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	utf "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"dedupledger/internal/base/visible"
	"dedupledger/internal/core/edi"
)

// maxLine wraps longer lines, in characters.
const maxLine = 500

// lines formats a document's text.
func lines(text string) (all []string) {
	for _, l := range format(text) {
		if l == "" {
			all = append(all, "")
		}
		for piece := range slices.Chunk([]rune(l), maxLine) {
			all = append(all, visible.Text(string(piece)))
		}
	}
	return all
}

func readable(payload []byte) (text, why string) {
	size := len(payload)
	if size <= maxWrapped && (bytes.HasPrefix(payload, []byte("\xff\xfe")) || bytes.HasPrefix(payload, []byte("\xfe\xff"))) {
		text, _ = decode(payload) // withoutFiles cannot read UTF-16
		payload = []byte(text)
	}
	if payload = withoutFiles(payload); len(payload) > maxBytes {
		return "", fmt.Sprintf("is too large to show (%.1f MiB; the limit is %d MiB without embedded files)", float64(size)/(1<<20), maxBytes>>20)
	}
	text, ok := decode(payload)
	if !ok && syntaxOf(payload) == "" { // EDI can have any control character as padding or separator
		return "", "is binary"
	}
	return text, ""
}

// maxHead is how much of a payload tells its format.
const maxHead = 4096

func syntaxOf(payload []byte) string {
	found, _ := edi.Detect(string(payload[:min(len(payload), maxHead)]))
	return found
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
