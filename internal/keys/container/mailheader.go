package container

import (
	"io"
	"mime"
	"regexp"
	"strings"

	"golang.org/x/text/encoding/htmlindex"

	"dedupledger/internal/core/msgkey"
)

// encodedWords decodes RFC 2047, which many mail programs also use for file names.
var encodedWords = &mime.WordDecoder{CharsetReader: func(charset string, text io.Reader) (io.Reader, error) {
	encoding, err := htmlindex.Get(charset)
	if err != nil {
		return nil, err
	}
	return encoding.NewDecoder().Reader(text), nil
}}

// sloppyName finds a name that the library refuses: one with blanks but no quotes, or one of RFC 2231 in a code page.
var sloppyName = regexp.MustCompile(`(?i)name(?:\*=[\w-]*'[\w-]*'|\s*=\s*)"?([^";]+)`)

// fileNameOf returns the name of a MIME part, or "".
func fileNameOf(part msgkey.Part) string {
	name := nameIn(part, "content-disposition", "filename")
	if name == "" {
		name = nameIn(part, msgkey.HeaderContentType, "name")
	}
	if decoded, err := encodedWords.DecodeHeader(name); err == nil {
		return decoded
	}
	return name
}

func nameIn(part msgkey.Part, field, parameter string) string {
	value, _ := part.Header(field, 0)
	text := string(value)
	if !strings.Contains(strings.ToLower(text), parameter) {
		return ""
	}

	if _, parameters, err := mime.ParseMediaType(text); err == nil && parameters[parameter] != "" {
		return parameters[parameter]
	}
	if match := sloppyName.FindStringSubmatch(text); match != nil {
		return strings.TrimSpace(match[1])
	}
	return ""
}
