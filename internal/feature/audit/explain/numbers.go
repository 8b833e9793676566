package explain

import (
	"html"
	"regexp"
	"strings"

	"dedupledger/internal/core/edi"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/keys/container"
)

var (
	// numberAt has the element with a segment's control or document number.
	numberAt  = map[string]int{"UNB": 5, "BGM": 2, "ISA": 13, "BIG": 2, "BCD": 2, "BEG": 3, "BCH": 3, "BAK": 3, "BSN": 2, "TRN": 2}
	xmlNumber = regexp.MustCompile(`<(?:\w+:)?(?:ID|Numero|P_2|BELNR)(?:\s[^>]*)?>([^<]+)<`)
)

// Numbers returns the first control and document numbers that a record without a key shows, as
// fields of a key, so that a search finds its dead letter.
func Numbers(value []byte, header Headers) (fields string) {
	if len(value) > maxWhole {
		return addNumbers("", value)
	}
	var reader container.Reader // every file counts, whatever its type
	for _, item := range reader.Inspect(value, header).Items {
		fields = addNumbers(fields, item.Content)
	}
	return fields
}

func addNumbers(fields string, value []byte) string {
	const maxFields = 1500 // bytes
	add := func(number string) {
		if number = strings.TrimSpace(number); number != "" && len(fields) < maxFields {
			fields += "/" + msgkey.Encode("", msgkey.Field{number})[len(":"):]
		}
	}
	text := strings.TrimLeft(string(value[:min(len(value), maxWhole)]), "\ufeff \t\r\n")
	for s := range edi.Segments(text) {
		if n := numberAt[s.Element(0)]; n > 0 {
			add(s.Element(n))
		}
	}
	if text = text[:min(len(text), maxXMLHead)]; strings.HasPrefix(text, "<") {
		if found := xmlNumber.FindStringSubmatch(text[max(0, strings.Index(text, "ExchangedDocument>")):]); found != nil { // CII has other IDs first
			add(html.UnescapeString(found[1]))
		}
	}
	return fields
}
