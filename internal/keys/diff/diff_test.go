package diff

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/keys/container"
)

func TestLines(t *testing.T) {
	t.Parallel()
	const isa = "ISA*00* *00* *ZZ*A*ZZ*B*261129*1402*U*00401*1*0*P*>"
	for payload, want := range map[string][]string{
		"UNB+A'FTX+it?'s??'UNZ":                    {"UNB+A'", "FTX+it?'s??'", "UNZ"},
		"UNA:+.! ~\r\nUNB+!\r\n~~UNZ~\n":           {"UNA:+.! ~", "UNB+!~~", "UNZ~"},
		"UNB+M\xfcller'":                           {"UNB+Müller'"},
		isa + "~GS*PO~":                            {isa + "~", "GS*PO~"},
		isa + "\r\nGS*PO\r\n":                      {isa, "GS*PO"},
		"ISA*00":                                   {"ISA*00"},
		"\xef\xbb\xbf<a><b x='>'>&e;</b> <c/></a>": {"<a>", "  <b x='>'>&e;</b>", "  <c/>", "</a>"},
		`<?xml version="1.0" encoding="ISO-8859-1"?><a>1</a>`: {`<?xml version="1.0" encoding="ISO-8859-1"?>`, "<a>1</a>"},
		"<a><b":                           {"<a><b"},
		`{"n":[9007199254740993],"n":{}}`: {"{", `  "n": [`, "    9007199254740993", "  ],", `  "n": {}`, "}"},
		"\xff\xfea\x00\n\x00b\x00":        {"a", "b"},
		"a\u202eb\n\nc":                   {"a⟨U+202E⟩b", "", "c"},
		"":                                nil,

		"\x0bMSH|^~\\&|A\rPID|1\r\x1c\r": {"MSH|^~\\&|A", "PID|1"},
	} {
		text, why := readable([]byte(payload))
		got := lines(text)
		require.Empty(t, why, payload)
		require.Equal(t, want, got, payload)
	}
}

func TestCompareMarksTheChange(t *testing.T) {
	t.Parallel()
	head := "UNB+A'" + strings.Repeat("LIN'", 99)
	r := comparePayloads([]byte(head+"QTY+47:5'"), []byte(head+"QTY+47:6'"))
	rows := r.Rows
	require.Empty(t, r.Notes)
	require.Len(t, rows, 5)
	require.Equal(t, 97, rows[0].Omitted)
	require.Equal(t, client.DiffRow{
		Changed:  true,
		Original: &client.DiffLine{Number: 101, Parts: []string{"QTY+47:", "5", "'"}},
		Copy:     &client.DiffLine{Number: 101, Parts: []string{"QTY+47:", "6", "'"}},
	}, rows[len(rows)-1])
}

func TestCompareSaysWhatItLeavesOut(t *testing.T) {
	t.Parallel()
	for want, payload := range map[string][]byte{
		"The copy is binary":          {0, 1, 2},
		"without a readable document": {0x1f, 0x8b, 8, 0},
		"(30.0 MiB; the limit is":     bytes.Repeat([]byte("a"), 30<<20),
		"Only the first 2000 rows":    bytes.Repeat([]byte("<a>"), 5000),
		"only in white space":         []byte("a\r\n"),
		"identical":                   []byte("a"),
	} {
		r := comparePayloads([]byte("a"), payload)
		if r.ChangeCount > 0 {
			require.Contains(t, r.Notes[1], Unchecked)
			r.Notes = slices.Delete(r.Notes, 1, 2)
		}
		require.Len(t, r.Notes, 1)
		require.Contains(t, r.Notes[0], want)
		require.LessOrEqual(t, len(r.Rows), maxRows)
		require.Equal(t, payload[0] != 'a' || len(payload) > maxBytes, r.Incomplete, want)
	}
}

// A reviewer relies on this: every line is shown as it is, or is equal on both sides.
func TestCompareHidesNoChange(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(1, 2))
	for range 100 {
		var a, b []string
		rarity := 3 + rng.IntN(100)
		for range 300 {
			text, edit := fmt.Sprintf("QTY+%d:%d", rng.IntN(4), rng.IntN(4)), rng.IntN(rarity)
			if edit != 0 {
				a = append(a, text)
			}
			if edit != 1 {
				b = append(b, text)
			}
		}
		rows := comparePayloads([]byte(strings.Join(a, "\n")), []byte(strings.Join(b, "\n"))).Rows
		take := func(rest []string, l *client.DiffLine) []string {
			if l == nil {
				return rest
			}
			require.Equal(t, rest[0], strings.Join(l.Parts, ""))
			return rest[1:]
		}
		for _, row := range rows {
			if n := max(row.Omitted, 1); !row.Changed {
				require.Equal(t, a[:n], b[:n])
			}
			a, b = take(a[row.Omitted:], row.Original), take(b[row.Omitted:], row.Copy)
		}
		require.Empty(t, a)
		require.Empty(t, b)
	}
}

func TestSummary(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 200) + "+"
	for pair, want := range map[[2]string]string{
		{"UNB+A'QTY+21:5'", "UNB+A'QTY+21:6'"}: "Quantity 5 → 6",
		{`{"a":1,"b":2}`, `{"a":3,"b":4}`}:     `a 1 → 3 (and 1 more change)`,
		{"a", "a\nb\nc\nd"}:                    "added Line 2 b (and 2 more changes)",
		{"a\nb", "a"}:                          "removed Line 2 b",
		{long + "5", long + "6"}:               "Line 1 …" + long[161:] + "5 → …" + long[161:] + "6",
		{"a", "a"}:                             "The payloads are identical",
		{"a", "\x00"}:                          "The copy is binary",
	} {
		require.Equal(t, want, comparePayloads([]byte(pair[0]), []byte(pair[1])).Summary())
	}
}

func TestCompareOpensContainers(t *testing.T) {
	t.Parallel()
	packed := func(text string) []byte { return gzipped(t, text) }
	r := comparePayloads(packed("UNB+A'QTY+21:5'"), packed("UNB+A'QTY+21:6'"))
	require.Equal(t, "Quantity 5 → 6", r.Summary())
	require.Contains(t, r.Notes[0], "not PDF pages")
	require.Contains(t, comparePayloads([]byte("a"), packed("a")).Summary(), "only in their containers")
	require.Contains(t, comparePayloads(packed("a"), packed(strings.Repeat("a", 2<<20))).Summary(), "too large")
	require.Equal(t, []string{"a"}, Show(opened(packed("a"))).Rows[0].Copy.Parts)
}

func comparePayloads(original, resent []byte) Result {
	return Compare(opened(original), opened(resent))
}

func gzipped(t *testing.T, text string) []byte {
	t.Helper()
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, err := w.Write([]byte(text))
	require.NoError(t, errors.Join(err, w.Close()))
	return out.Bytes()
}

func opened(payload []byte) *Document { return Open(container.Reader{}, payload) }
