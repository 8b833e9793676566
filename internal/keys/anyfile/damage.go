package anyfile

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"io"
	"regexp"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"dedupledger/internal/core/msgkey"
)

// edge is how many bytes at either end of a file are searched for the marks of a format.
const edge = 512

var (
	// SWIFT messages, RTF and log files also start with a bracket.
	jsonStart = regexp.MustCompile(`^(\[\s*)*(\{\s*("|$)|"|$|-?[\d.]+\s*,)`)
	xmlStart  = regexp.MustCompile(`^<([?!]|$|[\pL_][\pL\d_.:-]*([\s/>]|$))`)
	htmlStart = regexp.MustCompile(`(?is)^(<!--.*?-->\s*)*<(!doctype\s+html|html|head|meta|body|div|p|table)[\s>]`)
	knownRoot = regexp.MustCompile(`urn:oasis:names:specification:ubl|CrossIndustry(Invoice|Document)|FatturaElettronica|crd\.gov\.pl|<cXML|<EDI_DC40|StandardBusinessDocument`)
)

var (
	headerStart = regexp.MustCompile(`^[A-Za-z][\w-]*: `)
	mailField   = regexp.MustCompile(`(?im)^(received: (from|by) \S+\.|(message-id|return-path): <|mime-version: 1|content-type: multipart/)`)
)

// endsInMailHeader reports whether a file is the start of a mail, without the blank line before its body.
func endsInMailHeader(text []byte) bool {
	start := text[:min(len(text), edge)]
	if !bytes.Contains(start, []byte(": ")) || !headerStart.Match(start) { // the pattern is slow
		return false
	}
	hasBody := bytes.Contains(text, []byte("\n\n")) || bytes.Contains(text, []byte("\n\r\n"))
	return !hasBody && mailField.Match(text[:min(len(text), 8*edge)])
}

// headless recognizes EDI that has lost its header, by an inner segment at its start or a trailer at its end.
var headless = []struct {
	start   *regexp.Regexp
	trailer []string // spares most files the search for end
	end     *regexp.Regexp
	code    msgkey.Code
}{
	{
		start:   regexp.MustCompile(`^(UN[GH]|BGM)\+`),
		trailer: []string{"UNT+", "UNZ+"},
		end:     regexp.MustCompile(`(^|'\s*)UN[TZ]\+\d+\+[^'+]+'[\s\x1A]*$`),
		code:    msgkey.EDIFACTNoUNB,
	},
	{
		start:   regexp.MustCompile(`^(GS[*|^][A-Z]{2}[*|^]|ST[*|^]\d{3}[*|^])`),
		trailer: []string{"IEA"},
		end:     regexp.MustCompile(`\bIEA\W\d+\W\d{9}\W*$`),
		code:    msgkey.X12NoISA,
	},
	{
		start:   regexp.MustCompile(`^MHD=\d+\+`),
		trailer: []string{"END="},
		end:     regexp.MustCompile(`'\s*END=\d+'[\s\x1A]*$`),
		code:    msgkey.TradacomsBadSTX,
	},
}

// damageOf examines a file that has no canonical form.
func damageOf(file []byte, format msgkey.Format) msgkey.Code {
	text := textOf(file)
	start := text[:min(len(text), edge)]

	switch {
	case format == msgkey.FormatJSON && jsonStart.Match(start) && !isJSON(text):
		return msgkey.JSONNotJSON
	case format == msgkey.FormatXML && xmlStart.Match(start) && !htmlStart.Match(start) && !isXML(text):
		return msgkey.XMLNotWellFormed
	case endsInMailHeader(text):
		return msgkey.MIMEBroken
	}

	end := text[max(0, len(text)-edge):]
	for _, edi := range headless {
		if edi.start.Match(start[:min(len(start), len("MHD=123456+"))]) {
			return edi.code
		}
		for _, tag := range edi.trailer {
			if bytes.Contains(end, []byte(tag)) && edi.end.Match(end) {
				return edi.code
			}
		}
	}
	return ""
}

// textOf decodes UTF-16, and drops a byte order mark and the padding at either end.
func textOf(file []byte) []byte {
	if bytes.HasPrefix(file, []byte("\xFF\xFE")) || bytes.HasPrefix(file, []byte("\xFE\xFF")) {
		file, _, _ = transform.Bytes(unicode.BOMOverride(transform.Nop), file) // invalid text becomes U+FFFD
	}
	return bytes.Trim(bytes.TrimPrefix(file, []byte("\uFEFF")), " \t\r\n\x00\x1A")
}

// hasKnownRoot reports whether XML that the extractors cannot parse is meant for one of them.
func hasKnownRoot(file []byte) bool {
	text := textOf(file)
	return knownRoot.Match(text[:min(len(text), 8*edge)])
}

// isJSON also accepts several values, as in JSON Lines.
func isJSON(text []byte) bool {
	values := json.NewDecoder(bytes.NewReader(text))
	for {
		if err := values.Decode(new(json.RawMessage)); err != nil {
			return errors.Is(err, io.EOF)
		}
	}
}

// isXML accepts what the canonical form does not: a DOCTYPE, and any encoding that extends ASCII.
func isXML(text []byte) bool {
	tokens := xml.NewDecoder(bytes.NewReader(text))
	tokens.Entity = xml.HTMLEntity
	tokens.CharsetReader = func(_ string, rest io.Reader) (io.Reader, error) {
		return charmap.ISO8859_1.NewDecoder().Reader(rest), nil // only the markup matters
	}

	const maxDepth = 10_000 // bounds the decoder's memory
	depth, roots := 0, 0
	for depth < maxDepth {
		token, err := tokens.Token()
		if err != nil {
			return errors.Is(err, io.EOF) && roots == 1
		}

		switch token.(type) {
		case xml.StartElement:
			depth++
		case xml.EndElement:
			if depth--; depth == 0 {
				roots++
			}
		}
	}
	return false
}
