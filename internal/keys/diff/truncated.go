package diff

import (
	"encoding/xml"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"dedupledger/internal/core/edi"
)

// Complete closes a truncated XML document, or the first message of an interchange, so that an
// extractor can read the key that the file shows. It returns nil for other payloads. The result
// is only for a lookup: it must never be registered or delivered.
func Complete(payload []byte) []byte {
	payload = withoutFiles(payload)
	payload = payload[:min(len(payload), maxBytes)]
	for n := 1; n < utf8.UTFMax && len(payload) > 0 && payload[len(payload)-1] >= utf8.RuneSelf; n++ {
		payload = payload[:len(payload)-1] // the cut may lie within a character
	}
	text, _ := decode(payload)
	text = strings.TrimLeft(text, space)
	switch found, _ := edi.Detect(text); {
	case found == edi.EDIFACT, found == edi.X12:
		text = completeEDI(text)
	case strings.HasPrefix(text, "<"):
		text = completeXML(text)
	default:
		return nil
	}
	if latin1, err := charmap.ISO8859_1.NewEncoder().String(text); err == nil && !utf8.Valid(payload) {
		text = latin1 // keys keep the file's bytes
	}
	return []byte(text)
}

// trailers has, for each header, its trailer and the element that this repeats.
var trailers = map[string]struct {
	tag       string
	reference int
}{"UNB": {"UNZ", 5}, "UNG": {"UNE", 5}, "UNH": {"UNT", 1}, "ISA": {"IEA", 13}, "GS": {"GE", 6}, "ST": {"SE", 2}}

func completeEDI(text string) string {
	var kept []string
	var open [][]string // trailers, as tag, count and reference
	message, s := 0, &edi.Segment{}
	for s = range edi.Segments(text) {
		tag := s.Element(0)
		if !s.Closed || len(open) > 3 || slices.ContainsFunc(open, func(t []string) bool { return t[0] == tag }) {
			break
		}
		if t, opens := trailers[tag]; opens {
			open = append(open, []string{t.tag, "1", s.Element(t.reference)})
		}
		if tag == grammars[syntax(s.Syntax)].message {
			message = len(kept)
		}
		kept = append(kept, strings.TrimSuffix(s.Text, s.Terminator))
	}
	if message > 0 {
		open[len(open)-1][1] = strconv.Itoa(len(kept) - message + 1)
	}
	for _, t := range slices.Backward(open) {
		kept = append(kept, strings.Join(t, s.Separator))
	}
	return strings.Join(append(kept, ""), s.Terminator)
}

// completeXML cuts after the last tag, because a value that follows it may be incomplete.
func completeXML(text string) string {
	var open []string
	var end int64
	for d := newXMLDecoder(text); len(open) < maxDepth; {
		token, err := d.RawToken()
		if err != nil {
			break
		}
		switch t := token.(type) {
		case xml.StartElement:
			open, end = append(open, "</"+strings.TrimPrefix(t.Name.Space+":"+t.Name.Local, ":")+">"), d.InputOffset()
		case xml.EndElement:
			open, end = open[:max(0, len(open)-1)], d.InputOffset()
		}
	}
	slices.Reverse(open)
	return text[:end] + strings.Join(open, "")
}

// Covers reports whether d has every EDI message that a damaged copy shows. A message is known by
// the segment after its header, which has the document's number.
func (d *Document) Covers(damaged *Document) bool {
	has, shown := d.beginnings(), damaged.beginnings()
	if len(shown) == 0 && len(has) > 0 { // another document may have taken its control number
		return false
	}
	for first := range shown {
		if !has[first] {
			return false
		}
	}
	return d.why == "" && damaged.why == ""
}

func (d *Document) beginnings() map[string]bool {
	all, follows := map[string]bool{}, false
	for s := range edi.Segments(d.inner) {
		if follows && s.Closed {
			all[strings.Trim(s.Text, space)] = true
		}
		follows = s.Element(0) == grammars[syntax(s.Syntax)].message
	}
	return all
}
