package topics_test

import (
	"net/url"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
	"dedupledger/topics"
)

func TestLongFactsAreCutBetweenCharacters(t *testing.T) {
	t.Parallel()
	for shift := range 10 {
		edge := strings.Repeat("x", shift)
		text := edge + strings.Repeat("€", 5000) + edge
		facts := topics.FactsOf(&ledger.Registration{Facts: ledger.Facts{Format: "xml", Number: url.PathEscape(text), Member: text + "/a b\n.xml"}})

		require.Regexp(t, `^x*(%E2%82%AC)+~$`, facts.Number)
		require.Regexp(t, `^~(%E2%82%AC)+x*/a%20b%0A\.xml$`, facts.Member)
		for _, value := range []string{facts.Number, facts.Member} {
			decoded, err := url.PathUnescape(value)
			require.NoError(t, err)
			require.True(t, utf8.ValidString(decoded))
			require.InDelta(t, 195, len(value), 5)
		}
	}
}

func TestNoHeaderGivesWayToTheFacts(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 200)
	raw := &kgo.Record{Topic: "raw", Headers: []kgo.RecordHeader{{Key: "Dedup-Format", Value: []byte("forged")}}}
	d := &topics.Decision{Scope: "acme:edi", Key: long, Document: topics.DocumentHeaders{Envelope: long}, Verdict: ledger.Drift, DuplicateNumber: 1}
	without := topics.Replayed(raw, d, "r", false)
	require.Zero(t, topics.ReadFacts(without))

	d.Document.Facts = topics.FileFacts{Type: long, Partner: long, Number: long, Member: long}
	with := topics.Replayed(raw, d, "r", false)
	require.Equal(t, d.Document.Facts, topics.ReadFacts(with))
	require.Subset(t, with.Headers, without.Headers)
	require.Len(t, with.Headers, len(without.Headers)+4, "unknown facts are absent")
}
