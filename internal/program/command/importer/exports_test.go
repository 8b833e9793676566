package importer

import (
	"bytes"
	"compress/gzip"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding/unicode"

	"dedupledger/internal/base/setting"
	"dedupledger/ledger"
)

// exports returns one record as different programs save it.
func exports(t testing.TB) map[string]string {
	t.Helper()
	const header = "scope,key,sha256,first_seen"
	row := "acme:rest,rest:a/1," + hashA + "," + day2
	plain := header + "\n" + row + "\n"
	object := `{` + "\n" + `"Scope":"acme:rest","note":{"a":"\"}"},"key":"rest:a/1","sha256":"\\x` + hashA + `","firstSeen":"` + day2 + `","window":null}`
	little, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(plain, ",", "\t"))
	require.NoError(t, err)
	big, err := unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewEncoder().String(plain)
	require.NoError(t, err)
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, err = z.Write([]byte(little))
	require.NoError(t, err)
	require.NoError(t, z.Close())
	return map[string]string{
		"plain":                plain,
		"semicolons":           "\xef\xbb\xbfsep=;\r\n" + strings.ReplaceAll(plain, ",", ";"),
		"title and empty rows": "[Old keys],,,\n,,,\n" + plain + ",,,\n" + header,
		"header spelling":      "SCOPE,Key,SHA-256,First Seen\n" + row,
		"extra columns":        "note," + header + ",\n\"two\nlines\"," + row + ",,",
		"CR":                   strings.ReplaceAll(plain, "\n", "\r"),
		"psql table":           strings.ReplaceAll(header+",window\n---+---\n "+row+",30 days\n(1 row)\n", ",", " | "),
		"COPY text":            strings.NewReplacer(",", "\t", hashA, `\\x`+hashA).Replace(header + ",window\n" + row + `,\N`),
		"UTF-16LE":             little,
		"UTF-16BE":             big,
		"gzip":                 packed.String(),
		"JSON array":           "[\n" + object + "\n]",
		"indented JSON":        object,
	}
}

func TestExports(t *testing.T) {
	t.Parallel()
	files := exports(t)
	want, _ := all(t, terms(t), files["plain"])
	require.Len(t, want, 1)
	for name, text := range files {
		lines, bad := all(t, terms(t), text)
		require.Empty(t, bad, name)
		require.Equal(t, want, lines, name)
	}
	for _, name := range []string{"gzip", "JSON array", "indented JSON"} {
		r, err := open(strings.NewReader(files[name][:len(files[name])-1]), new(terms(t)))
		require.NoError(t, err)
		require.Error(t, r.chunk().err, "truncated %s", name)
	}
}

func TestTimes(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"2026-11-20 13:30:00+00", "2026-11-20 14:30:00.000+0100", "2026-11-20 08:00:00 -05:30", "2026-11-20 13:30:00 UTC",
		"2026-11-20t13:30z", "2026-11-20T13:30:00", "20.11.2026 13:30", "11/20/2026 1:30 PM", "20/11/2026 13:30", "20-Nov-2026 13:30",
	} {
		at, _, bad := firstSeen(text)
		require.Nil(t, bad, text)
		require.Equal(t, time.Date(2026, 11, 20, 13, 30, 0, 0, time.UTC), at, text)
	}
	for text, cause := range map[string]string{
		"01/02/2026 10:00": "ambiguous: 2026-02-01 or 2026-01-02", "20/11/26": "two digits", "46346,5": "day number", "2026-11-20 13:30 CST": "RFC 3339",
	} {
		_, _, bad := firstSeen(text)
		require.Contains(t, bad.why, cause)
	}
}

func TestWarnings(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"scope,key,sha256,first_seen,ttl\n":                                             `old.csv:1: column: "ttl": is ignored`,
		csvHeader + csvLine("a:b", "ubl:inv/vat:DE1/RE/17/2026-12-01", hashA, day2, ""): "no extractor produces",
		csvHeader + csvLine("a:b", "4.09877E+12", hashA, day2, ""):                      "rounded by Excel",
		csvHeader + csvLine("a:b", "4E+12", hashA, day2, ""):                            "rounded by Excel",
		csvHeader + csvLine("a:b", "EDIFACT:A/B/1", hashA, day2, ""):                    "no extractor produces",
		csvHeader + csvLine("a:b", "x12:ZZ:A/ZZ:B/17", hashA, day2, ""):                 "no extractor produces",
		csvHeader + csvLine("a:b", "M\xfcller", hashA, day2, ""):                        "not UTF-8",
		csvHeader + csvLine("a:b", "A\u00a0B", hashA, day2, ""):                         "invisible",
		csvHeader + csvLine("a:b", "edifact:A/B/1", hashA, day2+" 10:00", ""):           "read as UTC",
	} {
		r, err := open(strings.NewReader(text), new(terms(t)))
		require.NoError(t, err)
		warnings := r.chunk().warnings
		require.Len(t, warnings, 1, text)
		require.ErrorContains(t, warnings, want)
	}
	var warnings setting.Problems
	_, err := Run(t.Context(), &Order{
		Terms: terms(t), In: strings.NewReader(""), DryRun: true, Say: t.Logf,
		Warn: func(p setting.Problem) { warnings = append(warnings, p) },
	})
	require.NoError(t, err)
	require.ErrorContains(t, warnings, "no records")
}

func FuzzExports(f *testing.F) {
	for _, text := range exports(f) {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if r, err := open(strings.NewReader(text), new(terms(t))); err == nil {
			c := r.chunk()
			require.Equal(t, c.read, len(c.lines)+len(c.bad))
			require.LessOrEqual(t, c.read, ledger.MaxChunk)
		}
	})
}
