package api

import (
	"net/url"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
)

// byteOrderMark starts the JSON files that some Windows tools save.
const byteOrderMark = "\xEF\xBB\xBF"

// normalizeQuery rewrites the spellings that the CLI accepts into those that huma
// validates: enum values in any case, and dates for times.
func normalizeQuery(u *url.URL, parameters []*huma.Param) {
	if u.RawQuery == "" {
		return
	}
	query := u.Query()
	for _, p := range parameters {
		if p.In == "query" && query.Has(p.Name) {
			query.Set(p.Name, normalizeValue(query.Get(p.Name), p.Schema))
		}
	}
	u.RawQuery = query.Encode()
}

func normalizeValue(value string, schema *huma.Schema) string {
	for _, allowed := range schema.Enum {
		if text, ok := allowed.(string); ok && strings.EqualFold(text, value) {
			return text
		}
	}
	if schema.Format != "date-time" {
		return value
	}
	// Generated clients write offsets as +0000.
	for _, layout := range []string{time.DateOnly, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05Z07"} {
		if at, err := time.Parse(layout, value); err == nil {
			return at.Format(time.RFC3339Nano)
		}
	}
	return value
}
