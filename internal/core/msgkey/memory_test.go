package msgkey_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

// BenchmarkLargeKeys reports the bytes allocated for each byte of 30 MB that consist of
// identifying values, most of which need encoding.
func BenchmarkLargeKeys(b *testing.B) {
	const size = 30 << 20
	fill := func(text string) string { return strings.Repeat(text, size/len(text)) }
	value := strings.Repeat("/", 32<<10) + "1"
	for _, c := range []struct {
		name  string
		build func() string
	}{
		{"fatturapa", func() string { return edited(fattura, fatturaBody, fill(edited(fatturaBody, "17", value))) }},
		{"ksef", func() string { return edited(ksefInvoice, "<P_2>", fill("<P_2>"+value+"</P_2>")+"<P_2>") }},
		{"idoc", func() string { return edited(idocInXML, "<MESTYP>", fill("<MESTYP>"+value+"</MESTYP>")+"<MESTYP>") }},
		{"xml", func() string { return edited(customXML, "<No> 17 </No>", fill("<No>"+value+"</No>")) }},
		{"edifact-sender", func() string { return edited(orders, "SENDER", fill(value)) }},
		{"edifact-messages", func() string { return edifactOf(fill("UNH+1+INVOIC'BGM+380+1'UNT+3+1'")) }},
		{"edifact-reference", func() string { return edifactOf("UNH+" + fill(value) + "'") }},
		{"x12-sets", func() string { return edited(invoice, "GE*", fill("ST*810*1~BIG*20261102*1~SE*3*1~")+"GE*") }},
		{"x12-reference", func() string { return edited(invoice, "810*0001", "810*"+fill(value)) }},
		{"hl7", func() string { return edited(hl7Message, "M17", fill(value)) }},
		{"tradacoms", func() string { return edited(stxOrders, "END=1'", "END="+fill(value)) }},
	} {
		for _, v := range []msgkey.Version{msgkey.Version2, msgkey.Version3} {
			b.Run(fmt.Sprint(c.name, "/version", v), func(b *testing.B) {
				chain, err := msgkey.Options{
					Version: v, Lenient: true, EDIFACTMessages: true, X12Level: msgkey.X12Transactions, XMLPaths: []string{"/PO/No"},
				}.NewChain(msgkey.Document, msgkey.Auto)
				require.NoError(b, err)
				m := &msgkey.Message{Value: []byte(c.build())}
				var before, after runtime.MemStats
				runtime.ReadMemStats(&before)
				for b.Loop() {
					chain.Extract(m)
				}
				runtime.ReadMemStats(&after)
				b.ReportMetric(float64(after.TotalAlloc-before.TotalAlloc)/float64(b.N*len(m.Value)), "x-input")
			})
		}
	}
}
