package diff

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"io"
	"strings"

	"dedupledger/internal/core/edi"
)

const (
	space     = " \t\r\n"
	maxIndent = 20 // levels; deeper nesting would multiply the size
)

// format splits EDI and flat IDocs into segments and indents XML and JSON. It changes only white
// space. Anything else, or malformed, keeps its own lines.
func format(text string) []string {
	body := strings.TrimLeft(text, space)
	switch found, mailbox := edi.Detect(body); {
	case found != "":
		all := splitLines(strings.TrimSpace(mailbox))
		for s := range edi.Segments(body) {
			all = append(all, s.Text)
		}
		return all
	case strings.HasPrefix(body, "EDI_DC40") && !strings.Contains(strings.TrimRight(body, space), "\n"):
		return idocRecords(body)
	case strings.HasPrefix(body, "<"):
		if all, ok := indentXML(body); ok {
			return all
		}
	default:
		if all, ok := indentJSON(body); ok {
			return all
		}
	}
	return splitLines(text)
}

// idocRecords splits a flat IDoc that has records of fixed length instead of line breaks.
func idocRecords(text string) (all []string) {
	const controlLength, dataLength = 524, 1063
	rest := []rune(strings.TrimRight(text, space))
	for length := controlLength; len(rest) > 0; length = dataLength {
		n := min(length, len(rest))
		all, rest = append(all, strings.TrimRight(string(rest[:n]), " ")), rest[n:]
	}
	return all
}

func splitLines(text string) (all []string) {
	for l := range strings.Lines(text) {
		all = append(all, strings.TrimRight(l, "\r\n"))
	}
	return all
}

func indent(depth int, text string) string {
	return strings.Repeat("  ", min(max(depth, 0), maxIndent)) + text
}

func indentJSON(text string) (all []string, ok bool) {
	var flat bytes.Buffer
	if json.Indent(&flat, []byte(strings.Trim(text, space)), "", "") != nil {
		return nil, false
	}
	depth := 0
	for _, l := range splitLines(flat.String()) {
		if l[0] == '}' || l[0] == ']' {
			depth--
		}
		all = append(all, indent(depth, l))
		if last := l[len(l)-1]; last == '{' || last == '[' {
			depth++
		}
	}
	return all, true
}

// indentXML copies each token's source text, so entities and prefixes stay as written.
// An element without children stays on one line.
func indentXML(text string) (all []string, ok bool) {
	d := newXMLDecoder(text)
	var out strings.Builder
	depth, leaf := 0, false
	for {
		start := d.InputOffset()
		token, err := d.RawToken()
		if err != nil {
			return splitLines(strings.TrimPrefix(out.String(), "\n")), errors.Is(err, io.EOF)
		}
		source := text[start:d.InputOffset()]
		_, opens := token.(xml.StartElement)
		_, closes := token.(xml.EndElement)
		_, chars := token.(xml.CharData)
		if closes {
			depth--
		}
		switch {
		case chars && strings.Trim(source, space) == "":
		case leaf && (chars || closes):
			out.WriteString(source)
		default:
			out.WriteString("\n" + indent(depth, source))
		}
		if opens {
			depth++
		}
		leaf = opens || leaf && chars
	}
}
