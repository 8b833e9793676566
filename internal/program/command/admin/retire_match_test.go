package admin

import (
	"math"
	"strings"
	"testing"
	"unicode"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// Each letter is a record, and equal letters are equal records. The outputs stand at their old
// offsets: upper case in clean, lower case in duplicates, and a dot for none.
func TestFirstRecordInDoubt(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		mirrored, outputs string
		parts, expired    bool
		skipped, again    int
	}{
		"complete":                       {mirrored: "abc", outputs: "AbC", skipped: 3},
		"not yet filtered":               {mirrored: "abcd", outputs: "AB", skipped: 2},
		"raw lags":                       {mirrored: "ab", outputs: "ABCD", skipped: 2},
		"raw has lost its start":         {mirrored: "cd", outputs: "ABCD", skipped: 2},
		"transaction markers":            {mirrored: "abc", outputs: "A.B.c", parts: true, skipped: 3},
		"duplicates lag":                 {mirrored: "abcd", outputs: "A.CD", skipped: 1, again: 2},
		"no outputs":                     {mirrored: "ab"},
		"a resend has no output":         {mirrored: "aa", outputs: "A", skipped: 1, again: 1},
		"only the resend has an output":  {mirrored: "abb", outputs: "A.b", skipped: 1, again: 2},
		"likewise, and raw lags":         {mirrored: "ab", outputs: "A.b", skipped: 1, again: 1},
		"likewise, as the first record":  {mirrored: "a", outputs: ".a", again: 1},
		"a delivery follows a marker":    {mirrored: "abc", outputs: "A.bC", skipped: 3},
		"an equal record has expired":    {mirrored: "aba", outputs: "AAB", skipped: 2, again: 1},
		"the mirror has restarted":       {mirrored: "abcbcd", outputs: "ABCD", skipped: 6},
		"a repeat may be a real record":  {mirrored: "abbc", outputs: "AB.C", skipped: 2, again: 2},
		"a repeated part is the same":    {mirrored: "abbcc", outputs: "AB.C", parts: true, skipped: 5},
		"outputs were mirrored twice":    {mirrored: "abb", outputs: "AB|.B", skipped: 2, again: 1},
		"an old duplicate has expired":   {mirrored: "abc", outputs: "A.C", expired: true, skipped: 3},
		"an old record is not delivered": {mirrored: "abc", outputs: "A.c", expired: true, skipped: 1, again: 1},
	} {
		var records []copied
		for _, letter := range []byte(c.mirrored) {
			records = append(records, copied{id: digest{letter}, isPart: c.parts})
		}
		expired := int64(math.MinInt64)
		if c.expired {
			expired = 1
		}
		got := matchCopies(records, tracesOf(c.outputs), expired)
		require.Equal(t, c.skipped, got.skipped, name)
		require.Equal(t, c.again, got.again, name)
	}
}

func TestAnOldTimestampAfterANewOneHasNotExpired(t *testing.T) {
	t.Parallel()
	records := []copied{{id: digest{'a'}, millis: 9}, {id: digest{'b'}, millis: 1}, {id: digest{'c'}, millis: 9}}
	require.Equal(t, 1, matchCopies(records, tracesOf("A.C"), 5).skipped)
}

// tracesOf starts at offset 0 again after a bar.
func tracesOf(outputs string) (traces []trace) {
	for run := range strings.SplitSeq(outputs, "|") {
		for offset, letter := range run {
			if letter != '.' {
				id := digest{byte(unicode.ToLower(letter))}
				traces = append(traces, trace{id: id, at: ledger.Position{Offset: int64(offset)}, delivered: unicode.IsUpper(letter)})
			}
		}
	}
	return traces
}
