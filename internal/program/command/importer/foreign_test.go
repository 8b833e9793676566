package importer

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

func TestTimesOfOtherSystems(t *testing.T) {
	t.Parallel()
	want := time.Date(2026, 11, 20, 13, 30, 0, 0, time.UTC)
	for zoneless, texts := range map[bool][]string{
		true: {
			"20261120133000", "202611201330", "20261120133000000", "20261120 133000", "20261120_133000", "2026-11-20-13.30.00.000000",
			"2026.11.20 13:30:00", "20-NOV-2026 01.30.00.000000 PM", "Nov 20 2026  1:30PM", "Fri Nov 20 13:30:00 2026", "20NOV2026 13:30:00",
			"Friday, November 20, 2026 1:30:00\u202fPM",
		},
		false: {
			"20261120T133000Z", "20261120143000+0100", "20261120133000.0Z", "Fri, 20 Nov 2026 13:30:00 GMT", "Fri, 20 Nov 2026 14:30:00 +0100",
			"Fri Nov 20 14:30:00 CET 2026", "Fri Nov 20 01:30:00 PM UTC 2026", "Fri Nov 20 2026 14:30:00 GMT+0100 (Central European Standard Time)",
			"2026-11-20 14:30:00 +0100 CET", "2026-11-20T14:30+01:00[Europe/Berlin]", "20/Nov/2026:14:30:00 +0100", "2026-11-20 14:30:00 UTC+01:00",
			"1795181400", "1795181400.000", "1795181400000", "1795181400000000", "1795181400000000000", "/Date(1795181400000+0100)/",
		},
	} {
		for _, text := range texts {
			at, without, bad := firstSeen(text)
			require.Nil(t, bad, text)
			require.Equal(t, want, at, text)
			require.Equal(t, zoneless, without, text)
		}
	}
	for _, text := range []string{"2026112013", "261120133000", "201111201330", "20261120253000", "Fri Nov 20 13:30:00 IST 2026", "20-NOV-26 01.30.00 PM"} {
		_, _, bad := firstSeen(text)
		require.NotNil(t, bad, text)
	}
	lines, bad := all(t, terms(t), `{"scope":"a:b","key":"k","sha256":"`+hashA+`","first_seen":1795181400250}`)
	require.Empty(t, bad)
	require.Equal(t, want.Add(250*time.Millisecond), lines[0].FirstSeenAt)
}

func TestKeysThatTheFlowNeverMakes(t *testing.T) {
	t.Parallel()
	const x12, ubl = "x12:ZZ:A/ZZ:B/000000017", "ubl:inv/vat:DE1/17/2026-11-02"
	for _, c := range []struct {
		rule              rules.Rule
		made, never, says string
	}{
		{rules.Rule{WithDate: value(true)}, x12 + "/261102/T", x12 + "/T", "with_date"},
		{rules.Rule{}, "edifact:A/B/261102", "edifact:A/B/1/261102", "with_date"},
		{rules.Rule{WithDate: value(true), Key: value("hl7:*/M17")}, "hl7:A/B/ORU:R01/M17/20261102", "hl7:A/B/ORU:R01/M17", "with_date"},
		{rules.Rule{MessageLevel: value("message")}, "edifact:A/B/1/1:ORDERS", "edifact:A/B/1", "message_level"},
		{rules.Rule{}, x12, x12 + "/PO:A:B:1", "message_level"},
		{rules.Rule{Extractors: value([]string{"x12"})}, x12, "as2:A/1@a", "extractor as2"},
		{rules.Rule{Extractors: value([]string{"auto"})}, ubl, "K1", "extractor header"},
		{rules.Rule{Scheme: value("inv")}, "inv" + ubl[3:], ubl, "scheme"},
		{rules.Rule{}, ubl, "inv" + ubl[3:], "scheme"},
		{rules.Rule{Sellers: value([]string{"ep"})}, "ubl:inv/ep:0088:1/17/2026-11-02", ubl, "sellers"},
		{rules.Rule{JSONPointers: value([]string{"/a", "/b"})}, "json:1/2", "json:1", "json_pointers"},
		{rules.Rule{}, "cxml:1/T", "cxml:1/DUNS:2/3", "cxml_order"},
	} {
		c.rule.Match = value("a:b")
		set, err := rules.New([]rules.Rule{c.rule}, true)
		require.NoError(t, err)
		text := csvHeader + csvLine("a:b", c.made, hashA, day2, "") + csvLine("a:b", c.never, hashA, day2, "")
		r, err := open(strings.NewReader(text), &Terms{Name: "old.csv", Rules: set, Longest: rules.MaxWindow})
		require.NoError(t, err)
		read := r.chunk()
		require.Equal(t, 1, read.suspect, c.never)
		require.ErrorContains(t, read.warnings, "old.csv:3")
		require.ErrorContains(t, read.warnings, c.says)
	}
}

// A caller must not take the end of a cut file for a lost connection.
func TestEveryCutOfGzipIsAFileError(t *testing.T) {
	t.Parallel()
	file := exports(t)["gzip"]
	for cut := 3; cut < len(file); cut++ {
		_, err := Run(t.Context(), &Order{Terms: terms(t), In: strings.NewReader(file[:cut]), DryRun: true, Ledger: entering{}})
		var inFile *FileError
		require.ErrorAs(t, err, &inFile, cut)
		require.ErrorContains(t, err, "truncated")
	}
}

// entering is a ledger that has no key yet.
type entering struct{ Ledger }

func (entering) Import(_ context.Context, in *ledger.Import) ([]ledger.Imported, error) {
	return slices.Repeat([]ledger.Imported{ledger.Entered}, len(in.Lines)), nil
}
