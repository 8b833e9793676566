package msgkey_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

const invoic = "UNH+1+INVOIC:D:96A:UN'BGM+380+RE-42+9'DTM+35:20251230:102'DTM+137:20261102:102'RFF+ON:7'DTM+137:20240101:102'UNT+7+1'"

func edifactOf(messages ...string) string {
	return "UNB+UNOC:3+A:14+B:14+261102:0930+77'" + strings.Join(messages, "") + "UNZ+1+77'"
}

func x12Of(kind, heading string) string {
	return x12InGroup("ACMEBUYER*009876543", kind, heading)
}

func x12InGroup(parties, kind, heading string) string {
	start, end := strings.Index(invoice, "GS*"), strings.Index(invoice, "ST*810*0001~")
	return edited(invoice, invoice[start:end], "GS*IN*"+parties+"*20261102*0930*88*X*005010~", "ST*810*0001~", "ST*"+kind+"*0001~\n"+heading+"~")
}

func documentKeyCases() []keyCase {
	const edifact, x12, none = "document:A:14/B:14/", "document:ZZ:ACMEBUYER/01:009876543/", "document.missing_number"
	const key = edifact + "INVOIC:380/RE-42/2026/9"
	one := edifactOf(invoic)
	return []keyCase{
		{"invoice", one, key},
		{"new envelope", edited(one, "77'", "78'", "261102:0930", "270105:1100", "UNH+1", "UNG+INVOIC+A+B+270105:1100+1'UNH+5", "96A", "01B"), key},
		{"other separators, wrapped", "UNA|*.? ~" + edited(one, ":", "|", "+", "*", "'", "~\r\n", "RE-", "R\nE?-"), key},
		{"no function", edited(one, "42+9", "42"), key},
		{"duplicate", edited(one, "42+9", "42+7"), key},
		{"short date", edited(one, "20261102:102", "261102:101"), key},
		{"invoice date", edited(one, "137:2026", "3:2026"), key},
		{"cancellation", edited(one, "42+9", "42+1"), edifact + "INVOIC:380/RE-42/2026/1"},
		{"credit note", edited(one, "380", "381"), edifact + "INVOIC:381/RE-42/2026/9"},
		{"version", edited(one, "RE-42", "RE-42:2"), edifact + "INVOIC:380/RE-42:2/2026/9"},
		{"only a reference's date", edited(one, "DTM+137:20261102:102'", ""), edifact + "INVOIC:380/RE-42//9"},
		{"test", edited(one, "0930+77", "0930+77++++++1"), key + "/T"},
		{"a division", edited(one, "UNH", "UNG+INVOIC+D1:14+B+270105:1100+1'UNH"), key + "/from:D1"},
		{"two divisions, test", edited(one, "UNH", "UNG+INVOIC+D1+D2+270105:1100+1'UNH", "0930+77", "0930+77++++++1"), key + "/from:D1/to:D2/T"},
		{"no BGM", orders, none},
		{"no message", edifactOf(), none},
		{"zeros", edited(one, "RE-42", "000"), none},
		{"placeholder", edited(one, "RE-42", "n/a"), none},
		{"one of two without a number", edifactOf(invoic, edited(invoic, "RE-42", "")), none},
		{"truncated", one[:len(one)-9], "edifact.no_unz"},
		{"810", x12Of("810", "BIG*20261102*RE-42*20250101*PO-7***CR"), x12 + "810:CR/RE-42/2026/00"},
		{"810 duplicate", x12Of("810", "BIG*261102*RE-42******07"), x12 + "810/RE-42/2026/00"},
		{"850 release", x12Of("850", "BEG*00*RL*PO-7*2*20261102"), x12 + "850:RL/PO-7:2/2026/00"},
		{"856 cancellation, test", edited(x12Of("856", "BSN*01*S-1*20261102*0930"), "*P*", "*T*"), x12 + "856/S-1/2026/01/T"},
		{"810 debit", x12Of("810", "BIG*20261102*RE-42*****DI"), x12 + "810/RE-42/2026/00"},
		{"860", x12Of("860", "BCH*04*SA*PO-7**2*20261102"), x12 + "860:SA/PO-7::2/2026/04"},
		{"X12 divisions", x12InGroup("D1*D2", "810", "BIG*20261102*RE-42"), x12 + "810/RE-42/2026/00/from:D1/to:D2"},
		{"997", x12Of("997", "AK1*IN*88"), none},
		{"XML", fattura, "key.not_found"},
	}
}

func TestDocumentKeys(t *testing.T) {
	t.Parallel()
	chain := chain3(t, msgkey.Options{EDIFACTMessages: true, X12Level: msgkey.X12Transactions}, msgkey.Document)
	for _, c := range documentKeyCases() {
		require.Equal(t, c.want, resultOf(chain, c.value), c.name)
	}
	require.Equal(t, "edifact:A:14/B:14/77", resultOf(chain3(t, msgkey.Options{}, msgkey.Document, msgkey.Auto), edifactOf()))
}

func stateReportCases() []keyCase {
	return []keyCase{
		{"997", x12Of("997", "AK1*IN*88"), "document.reports_state"},
		{"schedule", edifactOf(edited(invoic, "INVOIC", "DELFOR")), "document.reports_state"},
	}
}

func TestAStateReportHasNoAlias(t *testing.T) {
	t.Parallel()
	chain, err := msgkey.Options{Version: msgkey.Version4}.NewChain(msgkey.Document)
	require.NoError(t, err)
	for _, c := range stateReportCases() {
		require.Equal(t, c.want, resultOf(chain.AsAlias(), c.value), c.name)
	}
}

func TestDocumentSets(t *testing.T) {
	t.Parallel()
	chain := chain3(t, msgkey.Options{}, msgkey.Document)
	var many []string
	for i := range 100 {
		many = append(many, edited(invoic, "RE-42", fmt.Sprint("RE-", i)))
	}
	pair := resultOf(chain, edifactOf(many[0], many[1]))
	require.Regexp(t, `^document:A:14/B:14/set:2/RE-0:RE-1/[0-9a-f]{32}$`, pair)
	require.Equal(t, pair, resultOf(chain, edifactOf(many[1], many[0])))
	require.NotEqual(t, pair, resultOf(chain, edifactOf(many[0], edited(many[1], "380", "381"))))

	all := resultOf(chain, edifactOf(many...))
	require.NotContains(t, all, "~")
	require.True(t, msgkey.Extractable(all), all)
	require.NotEqual(t, all, resultOf(chain, edited(edifactOf(many...), "RE-99", "RE-990")))
}

// FuzzDocument checks that the control number never matters.
func FuzzDocument(f *testing.F) {
	f.Add(invoic)
	f.Add(invoic + edited(invoic, "42", "43"))
	chain := chain3(f, msgkey.Options{}, msgkey.Document)
	f.Fuzz(func(t *testing.T, body string) {
		key := resultOf(chain, edifactOf(body))
		if strings.HasPrefix(key, "document:") && !strings.Contains(edited(body, "\r", "", "\n", ""), "UNZ") {
			require.Equal(t, key, resultOf(chain, "UNB+UNOC:3+A:14+B:14+270105:1100+8'"+body+"UNZ+1+8'"))
		}
	})
}

func BenchmarkDocument(b *testing.B) {
	value := []byte(edifactOf(edited(invoic, "UNT", strings.Repeat("LIN+1++4000862141404:SRS'QTY+47:40'", 50)+"UNT")))
	for _, name := range []string{msgkey.EDIFACT, msgkey.Document} {
		b.Run(name, func(b *testing.B) {
			chain, m := chain3(b, msgkey.Options{}, name), &msgkey.Message{Value: value}
			b.SetBytes(int64(len(value)))
			b.ReportAllocs()
			for b.Loop() {
				if _, code := chain.Extract(m); code != "" {
					b.Fatal(code)
				}
			}
		})
	}
}
