package review_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

func TestPartnerAndDocument(t *testing.T) {
	t.Parallel()
	for key, want := range map[string][2]string{
		"edifact:4098765000014:14/4012345000023:14/77001/T": {"4098765000014:14", "77001"},
		"ubl:inv/vat:DE811569869/RE-2026-0042/2026-11-02":   {"vat:DE811569869", "RE-2026-0042"},
		"cii:cn/vat:DE811569869/F%2F17/2026-11-02":          {"vat:DE811569869", "F%2F17"},
		"idoc:SAPP01:ALPHA:100/HUB/ORDERS/17":               {"SAPP01:ALPHA:100", "17"},
		"cxml:1@acme.example/NetworkId:AN01/PO-7731":        {"NetworkId:AN01", "PO-7731"},
		"cxml:1@acme.example/T":                             {"flow/in", "1@acme.example/T"},
		"hl7:/HUB/ORU:R01/M17":                              {"flow/in", "M17"},
		"json:4098765000014/PO-7731":                        {"flow/in", "4098765000014/PO-7731"},
		"as2:cut~0123":                                      {"flow/in", "cut~0123"},
		"hdr:ORD-7":                                         {"flow/in", "ORD-7"},
		"":                                                  {"flow/in", ""},
	} {
		require.Equal(t, want, [2]string{review.Partner(key, "in"), review.Document(key)}, key)
	}
}

func TestLogsNameTheSameSender(t *testing.T) {
	t.Parallel()
	for _, scheme := range append(msgkey.Names(), "inv") {
		key := scheme + ":a/b/c/d"
		_, logged, _ := strings.Cut(msgkey.Sender(key), ":")
		require.Equal(t, logged[strings.LastIndex(logged, "/")+1:], review.Sender(key), scheme)
	}
}

// The console's CSV exports derive the partner from a key themselves.
func TestConsoleKnowsTheSameSenders(t *testing.T) {
	t.Parallel()
	source, err := os.ReadFile("../../feature/api/console/web/format.js")
	require.NoError(t, err)
	want := fmt.Sprintf("senderFields = [%q, %q]", strings.Join(review.SchemesWithSender(1), " "), strings.Join(review.SchemesWithSender(2), " "))
	require.Contains(t, string(source), want)
}

func TestAdvice(t *testing.T) {
	t.Parallel()
	for code, want := range map[string]string{
		review.Changed: "Release a correction", "edifact.no_unz": "complete file", "x12.isa_truncated": "complete file", "flow.unknown": "Add a rule",
		"scope.tenant_mismatch": "tenant's topic", "x12.iea_mismatch": "lenient", "hl7.multiple_messages": "Split", "later.code": "Ask the partner",
		"hash.body/1": "Release a correction", "hash.not_comparable": "compare", "scope.malformed": "topics.scopes",
	} {
		require.Contains(t, review.Advise(code).Action, want, code)
		require.NotRegexp(t, "dedup |hash mode", review.Advise(code).Action, "a clerk reads it")
	}
}

func TestAnItemWithoutADocumentSpeaksOfKeyAndPayload(t *testing.T) {
	t.Parallel()
	const invoice = "document:A/B/INVOIC:380/INV-1/2026/9"
	for _, reason := range []string{"", "hash.body/1", "hash.json/1"} {
		for _, key := range []string{"hdr:order-1", "json:17", "ce:shop/17"} {
			advice := review.AdviseOn(&ledger.RecordEvent{Key: key, Reason: reason})
			require.Regexp(t, "key.*payload", advice.Summary, key)
			require.NotRegexp(t, "number|document|file|envelope", advice.Summary+advice.Action, key)
		}
		require.Contains(t, review.Summary(&ledger.RecordEvent{Key: invoice, Reason: reason}), "Same number")
		require.Contains(t, review.Summary(&ledger.RecordEvent{Key: "hdr:7", Aliases: invoice, Reason: reason}), "Same number")
	}
}

func TestDocumentNumberComesFromAnAlias(t *testing.T) {
	t.Parallel()
	const control = "edifact:A/B/77"
	for want, x := range map[string]ledger.RecordEvent{
		"77":         {Key: control, Aliases: "as2:A/1@x"},
		"INV-1":      {Key: control, Aliases: "as2:A/1@x document:A/B/INVOIC:380/INV-1:2/2026/9", Matched: "document:A/B/INVOIC:380/OTHER/2026/9"},
		"INV-2":      {Key: control, Matched: "document:A/B/INVOIC:380/INV-2/2026/9"},
		"R1%2C%20R2": {Key: control, Aliases: "document:A/B/set:2/R1:R2/ab"},
		"RE-3":       {Key: "sbdh:A/1", Aliases: "ubl:inv/vat:DE1/RE-3/2026-11-02"},
	} {
		require.Equal(t, want, review.DocumentOf(&x))
	}
}
