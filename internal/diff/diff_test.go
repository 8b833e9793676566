package diff

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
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
	} {
		got, why := lines([]byte(payload))
		require.Empty(t, why, payload)
		require.Equal(t, want, got, payload)
	}
}

func TestCompareMarksTheChange(t *testing.T) {
	t.Parallel()
	head := "UNB+A'" + strings.Repeat("LIN'", 99)
	rows, notes := Compare([]byte(head+"QTY+47:5'"), []byte(head+"QTY+47:6'"))
	require.Empty(t, notes)
	require.Equal(t, 80, rows[contextLines].Omitted)
	require.Equal(t, client.DiffRow{
		Changed:  true,
		Original: &client.DiffLine{Number: 101, Parts: []string{"QTY+47:", "5", "'"}},
		Copy:     &client.DiffLine{Number: 101, Parts: []string{"QTY+47:", "6", "'"}},
	}, rows[len(rows)-1])
}

func TestCompareSaysWhatItLeavesOut(t *testing.T) {
	t.Parallel()
	for want, payload := range map[string][]byte{
		"The copy is binary":       {0x1f, 0x8b, 8, 0},
		"(30.0 MiB; the limit is":  bytes.Repeat([]byte("a"), 30<<20),
		"Only the first 2000 rows": bytes.Repeat([]byte("<a>"), 5000),
		"only in white space":      []byte("a\r\n"),
		"identical":                []byte("a"),
	} {
		rows, notes := Compare([]byte("a"), payload)
		require.Len(t, notes, 1)
		require.Contains(t, notes[0], want)
		require.LessOrEqual(t, len(rows), maxRows)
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
		rows, _ := Compare([]byte(strings.Join(a, "\n")), []byte(strings.Join(b, "\n")))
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
