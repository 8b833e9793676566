package feed

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBeginningShowsWhatAFeedShares(t *testing.T) {
	t.Parallel()
	for file, want := range map[string][2]string{
		"%PDF-1.4":                         {"pdf", ""},
		"a\x00b":                           {"binary", ""},
		`[{"a": 1}]`:                       {"json", ""},
		`{"day": 1, "orders": [{"a": 1}]}`: {"json", "{day, orders}"},
		"<o:Orders xmlns:o='x'/>":          {"xml", "<Orders>"},
		"\uFEFFStock 2027-01\r\nA1;3":      {"text", "Stock #-#"},
		"OK\n":                             {"line", "OK"},
	} {
		format, text := Beginning([]byte(file))
		require.Equal(t, want, [2]string{format, text}, file)
	}
}
