package rules

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/topics"
)

// invoiceOfLines returns a UBL invoice. Under another root it is a declared one of the same size.
func invoiceOfLines(root string, lines int) string {
	space := "urn:oasis:names:specification:ubl:schema:xsd:"
	if root != "Invoice" {
		space = strings.Replace(space, "oasis", "other", 1)
	}

	const line = `<a:InvoiceLine><b:ID>1</b:ID><b:InvoicedQuantity unitCode="EA">2</b:InvoicedQuantity>` +
		`<b:LineExtensionAmount currencyID="EUR">119.00</b:LineExtensionAmount><a:Item><b:Name>Dyed yarn</b:Name></a:Item></a:InvoiceLine>`
	return fmt.Sprintf(`<%[1]s xmlns="%[2]s%[1]s-2" xmlns:a="%[2]sCommonAggregateComponents-2" xmlns:b="%[2]sCommonBasicComponents-2">`+
		`<b:ID>7</b:ID><b:IssueDate>2026-11-02</b:IssueDate><a:AccountingSupplierParty><a:Party>`+
		`<b:EndpointID schemeID="0088">4098765000014</b:EndpointID></a:Party></a:AccountingSupplierParty>%[3]s</%[1]s>`,
		root, space, strings.Repeat(line, lines))
}

// BenchmarkTypes reports the median ratio of two costs that are measured in turns.
func BenchmarkTypes(b *testing.B) {
	const xml = "- {name: t%[1]d, root: Bill%[1]d, class: money, issuer: /*/AccountingSupplierParty/Party/EndpointID, " +
		"number: /*/ID, date: /*/IssueDate, ignore: /*/IssueTime}\n"
	declare := func(format string, n int) *Set {
		var text strings.Builder
		for i := range n {
			fmt.Fprintf(&text, format, 100+n-1-i) // the last one matches
		}
		return setWithTypes(b, text.String())
	}

	for _, c := range []struct{ name, format, file string }{
		{"XML", xml, invoiceOfLines("Bill100", 20)},
		{
			"JSON", "- {name: t%[1]d, members: [id, kind=%[1]d], class: money, number: /id, series: /series%[1]d}\n",
			`{"id": 7, "kind": 100, "lines": [` + strings.Repeat(`{"item": "Dyed yarn", "amount": 119},`, 20) + `{}]}`,
		},
		{"CSV", "- {name: t%[1]d, starts_with: 'item;%[1]d', class: once}\n", "item;100\n" + strings.Repeat("Dyed yarn;119\n", 100)},
	} {
		b.Run("100 types to 1/"+c.name, func(b *testing.B) {
			reportCostRatio(b, keyingOf(b, declare(c.format, 100), c.file), keyingOf(b, declare(c.format, 1), c.file))
		})
	}

	for _, lines := range []int{5, 20, 400} {
		b.Run(fmt.Sprint("declared to UBL/", lines, " lines"), func(b *testing.B) {
			set := declare(xml, 1)
			reportCostRatio(b, keyingOf(b, set, invoiceOfLines("Bill100", lines)), keyingOf(b, set, invoiceOfLines("Invoice", lines)))
		})
	}

	b.Run("recently added to UBL", func(b *testing.B) {
		set := declare(xml, 1)
		require.NoError(b, set.Follow(set.KeyRules().WithUntypedUntil(nil, time.Now().Add(time.Hour)), time.Now()))
		reportCostRatio(b, keyingOf(b, set, invoiceOfLines("Bill100", 20)), keyingOf(b, set, invoiceOfLines("Invoice", 20)))
	})
}

// keyingOf returns a function that times the keys and hashes of a file.
func keyingOf(b *testing.B, set *Set, file string) func() float64 {
	require.NotEmpty(b, typedKey(set, file).Document.Kind)
	require.Equal(b, !strings.HasPrefix(file, "<Invoice"), set.Types("acme:sftp").Read([]byte(file)) != nil)

	keyer, value := NewKeyer(set), []byte(file)
	return func() float64 {
		start := time.Now()
		keyer.Key(topics.Scope{Tenant: "acme", Flow: "sftp"}, value, nil)
		return float64(time.Since(start))
	}
}

func reportCostRatio(b *testing.B, cost, base func() float64) {
	var ratios []float64
	for b.Loop() {
		ratios = append(ratios, cost()/base())
	}
	slices.Sort(ratios)
	b.ReportMetric(ratios[len(ratios)/2], "ratio")
}
