package topics

import (
	"strings"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"
)

// HeaderSourceService names the service that submitted the message. It is
// forwarded unchanged, and a sanitized copy is stored in the row.
const HeaderSourceService = "source-service"

// SourceService returns the last source-service header cut to 40 characters, or
// "". NUL and invalid UTF-8 become U+FFFD, because PostgreSQL would reject the
// whole chunk.
func SourceService(headers []kgo.RecordHeader) string {
	value, _ := Last(headers, HeaderSourceService)
	return sourceText(value)
}

func sourceText(value []byte) string {
	// 40 characters are at most 160 bytes; a longer header is not looked at further.
	if len(value) > maxSourceService*utf8.UTFMax {
		value = value[:maxSourceService*utf8.UTFMax]
	}
	return cleanText(string(value), maxSourceService)
}

func cleanText(s string, limit int) string {
	if len(s) <= limit && utf8.ValidString(s) && strings.IndexByte(s, 0) < 0 {
		return s
	}
	out := make([]rune, 0, limit)
	for _, r := range s { // each invalid byte decodes as U+FFFD
		if len(out) == limit {
			break
		}
		if r == 0 {
			r = utf8.RuneError
		}
		out = append(out, r)
	}
	return string(out)
}
