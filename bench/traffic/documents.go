package traffic

import (
	"fmt"
	"strings"
)

// X12 is a purchase order (850) of size bytes, whose control and order numbers follow from n.
func X12(f *Flow, n int64, size int) []byte {
	const (
		head = "ISA*00*          *00*          *ZZ*%-15[1]s*ZZ*4012345000009  *261129*1030*U*00401*%09[2]d*0*P*>~" +
			"GS*PO*%[1]s*4012345000009*20261129*1030*%[2]d*X*004010~ST*850*0001~BEG*00*SA*PO%[2]d**20261129~"
		line = "PO1*%d*%d*EA*%d.%02d**EN*40123450%05d~"
		tail = "MSG*Thanks%s~SE*%d*0001~GE*1*%[3]d~IEA*1*%09[3]d~"
	)
	b, lines := appendLines(fmt.Appendf(nil, head, f.sender, n+1), line, n, size-len(fmt.Sprintf(tail, "", size, n+1)))
	padding := strings.Repeat(".", size-len(b)-len(fmt.Sprintf(tail, "", lines+4, n+1)))
	return fmt.Appendf(b, tail, padding, lines+4, n+1)
}

// UBL is an invoice of size bytes, whose number follows from n.
func UBL(f *Flow, n int64, size int) []byte {
	const (
		xsd  = "urn:oasis:names:specification:ubl:schema:xsd:"
		head = `<?xml version="1.0" encoding="UTF-8"?><Invoice xmlns="` + xsd + `Invoice-2" xmlns:cac="` + xsd +
			`CommonAggregateComponents-2" xmlns:cbc="` + xsd + `CommonBasicComponents-2"><cbc:ID>RE-%d</cbc:ID>` +
			`<cbc:IssueDate>2026-11-29</cbc:IssueDate><cbc:InvoiceTypeCode>380</cbc:InvoiceTypeCode>` +
			`<cac:AccountingSupplierParty><cac:Party><cbc:EndpointID schemeID="0088">%s</cbc:EndpointID></cac:Party></cac:AccountingSupplierParty>` +
			`<cac:AccountingCustomerParty><cac:Party><cbc:EndpointID schemeID="0088">4012345000009</cbc:EndpointID></cac:Party></cac:AccountingCustomerParty>`
		line = `<cac:InvoiceLine><cbc:ID>%d</cbc:ID><cbc:InvoicedQuantity unitCode="EA">%d</cbc:InvoicedQuantity>` +
			`<cbc:LineExtensionAmount currencyID="EUR">%d.%02d</cbc:LineExtensionAmount>` +
			`<cac:Item><cbc:Name>Article %05d</cbc:Name></cac:Item></cac:InvoiceLine>`
		tail = "</Invoice>"
	)
	b, _ := appendLines(fmt.Appendf(nil, head, n+1, f.sender), line, n, size-len(tail))
	return fmt.Appendf(b, "%*s", size-len(b), tail)
}

// appendLines adds as many lines of message n as fit in limit bytes. The format takes a line's
// number, quantity, euros, cents and article.
func appendLines(b []byte, format string, n int64, limit int) (_ []byte, lines int) {
	for random := mix(uint64(n)); ; lines++ {
		random = mix(random)
		longer := fmt.Appendf(b, format, lines+1, random>>20%1000, random>>32%10_000, random>>48%100, random%100_000)
		if len(longer) > limit {
			return b, lines
		}
		b = longer
	}
}
