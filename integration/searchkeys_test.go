package integration

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/topics/msgkey"
)

// TestSearchFindsDocumentsAndLongKeys searches by the numbers that people know.
func TestSearchFindsDocumentsAndLongKeys(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Topics: []string{"mixed"}, Partitions: 1, Flows: `- {match: "acme:edi", aliases: [document]}`})
	const alias = "document:A/B/INVOIC:380/RE-2026-0042/2026/9"
	lab := "LAB" + strings.Repeat(".2.16.840", 25)
	full := "hl7:" + lab + "/HUB/ORU:R01/M17"
	long := msgkey.Version3.Shorten(full)
	invoice := message{
		Key:   "acme:edi",
		Value: []byte("UNB+UNOC:3+A+B+261102:0930+7'UNH+1+INVOIC:D:96A:UN'BGM+380+RE-2026-0042+9'DTM+137:20261102:102'UNT+4+1'UNZ+1+7'"),
		Want:  want{Key: "edifact:A/B/7", Aliases: []string{alias}, Window: builtinWindow("edifact:")},
	}
	b.produce(t, invoice, invoice, message{
		Key:   "acme:lab",
		Value: []byte("MSH|^~\\&|" + lab + "||HUB||202611020930||ORU^R01|M17|P|2.5\rPID|1\r"),
		Want:  want{Key: long},
	})
	f := b.start(t, 0)
	b.check(t)
	for text, key := range map[string]string{"RE-2026-0042": alias, "M17": long, full: long} {
		require.Contains(t, b.command(t, nil, "search", text, "--server", f.url, "-o", "jsonl"), key, text)
	}
	require.Contains(t, b.command(t, nil, "search", "RE-2026-0042", "--server", f.url), "SEEN")
	require.Contains(t, b.command(t, nil, "search", "RE-2026-0042", "--copies", "--server", f.url, "-o", "jsonl"), invoice.Want.Key)
	f.term(t)
	b.checkStopped(t)
}
