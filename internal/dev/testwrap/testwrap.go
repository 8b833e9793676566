// Package testwrap puts files into wrappers, for tests. Each n gives a wrapper other IDs, times and
// boundaries. It writes only to memory, so it ignores errors.
package testwrap

import (
	"archive/zip"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"io"
	"strings"
	"time"
)

func timeOf(n int) time.Time { return time.Date(2026, 11, 2, 9, n, 0, 0, time.UTC) }

// Gzip compresses a file.
func Gzip(n int, file string) string {
	var out strings.Builder
	w, _ := gzip.NewWriterLevel(&out, gzip.BestSpeed)
	w.ModTime = timeOf(n)
	_, _ = io.WriteString(w, file)
	_ = w.Close()
	return out.String()
}

// ZIP compresses its members if n is odd, and otherwise stores them.
func ZIP(n int, files ...string) string {
	var named []string
	for i, file := range files {
		named = append(named, fmt.Sprintf("%d-%d.dat", n, i), file)
	}
	return NamedZIP(n, named...)
}

// NamedZIP is ZIP of pairs of a name and a content.
func NamedZIP(n int, pairs ...string) string {
	var out strings.Builder
	w := zip.NewWriter(&out)
	method := [...]uint16{zip.Store, zip.Deflate}[n%2]
	for i := 0; i+1 < len(pairs); i += 2 {
		member, _ := w.CreateHeader(&zip.FileHeader{Name: pairs[i], Method: method, Modified: timeOf(n)})
		_, _ = io.WriteString(member, pairs[i+1])
	}
	_ = w.Close()
	return out.String()
}

// Mail has a text, which may be empty, and attachments in base64.
func Mail(n int, text string, attachments ...string) string {
	const fields = "Content-Type: application/octet-stream\r\nContent-Disposition: attachment\r\nContent-Transfer-Encoding: base64\r\n\r\n"
	parts := []string{"Content-Type: text/plain\r\n\r\n" + text}
	for _, file := range attachments {
		parts = append(parts, fields+base64.StdEncoding.EncodeToString([]byte(file)))
	}
	return fmt.Sprintf("From: billing@seller.example\r\nMessage-ID: <%d@seller.example>\r\n", n) + multipart("mixed", n, parts)
}

// AS4 has the message ID n, and compressed payloads.
func AS4(n int, payloads ...string) string {
	const envelope = `<s:Envelope xmlns:s="http://www.w3.org/2003/05/soap-envelope"><s:Header>` +
		`<Messaging xmlns="http://docs.oasis-open.org/ebxml-msg/ebms/v3.0/ns/core/200704/"><UserMessage>` +
		`<MessageInfo><MessageId>%d</MessageId></MessageInfo><PartyInfo><From><PartyId>AP</PartyId></From></PartyInfo>` +
		`</UserMessage></Messaging></s:Header><s:Body/></s:Envelope>`
	parts := []string{"Content-Type: application/soap+xml\r\n\r\n" + fmt.Sprintf(envelope, n)}
	for _, file := range payloads {
		parts = append(parts, "Content-Type: application/gzip\r\n\r\n"+Gzip(n, file))
	}
	return multipart("related", n, parts)
}

func multipart(kind string, n int, parts []string) string {
	boundary := fmt.Sprint(kind, "-", n)
	body := strings.Join(parts, "\r\n--"+boundary+"\r\n")
	return fmt.Sprintf("Content-Type: multipart/%s; boundary=%s\r\n\r\n--%[2]s\r\n%s\r\n--%[2]s--\r\n", kind, boundary, body)
}

// SBDH holds XML as it is, and any other file as Peppol's BinaryContent.
func SBDH(n int, file string) string {
	const envelope = `<h:StandardBusinessDocument xmlns:h="http://www.unece.org/cefact/namespaces/StandardBusinessDocumentHeader">` +
		`<h:StandardBusinessDocumentHeader><h:Sender><h:Identifier>S</h:Identifier></h:Sender><h:DocumentIdentification>` +
		`<h:InstanceIdentifier>%d</h:InstanceIdentifier></h:DocumentIdentification></h:StandardBusinessDocumentHeader>` +
		`%s</h:StandardBusinessDocument>`
	if !strings.HasPrefix(file, "<") {
		encoded := base64.StdEncoding.EncodeToString([]byte(file))
		file = `<BinaryContent xmlns="http://peppol.eu/xsd/ticc/envelope/1.0">` + encoded + `</BinaryContent>`
	}
	return fmt.Sprintf(envelope, n, file)
}

// FacturX is a PDF that embeds an invoice.
func FacturX(n int, invoice string) string {
	pdf := fmt.Sprintf("%%PDF-1.7\n%% %d\n", n)
	table := []byte("xref\n1 2\n")
	for i, object := range []string{
		"<</AF[<</F(factur-x.xml)/EF<</F 2 0 R>>>>]>>",
		fmt.Sprintf("<</Type/EmbeddedFile/Length %d>>stream\n%s\nendstream", len(invoice), invoice),
	} {
		table = fmt.Appendf(table, "%010d 00000 n \n", len(pdf))
		pdf += fmt.Sprintf("%d 0 obj\n%s\nendobj\n", i+1, object)
	}
	return fmt.Sprintf("%s%strailer\n<</Size 3/Root 1 0 R>>\nstartxref\n%d\n%%%%EOF\n", pdf, table, len(pdf))
}

// Invoice is a CII invoice that asks for payment to an account.
func Invoice(number int, account string) string {
	const standard = "urn:un:unece:uncefact:data:standard:"
	return fmt.Sprintf(`<r:CrossIndustryInvoice xmlns:r="%[1]sCrossIndustryInvoice:100"
 xmlns="%[1]sReusableAggregateBusinessInformationEntity:100" xmlns:u="%[1]sUnqualifiedDataType:100">
<r:ExchangedDocument><ID>R%d</ID><TypeCode>380</TypeCode>
<IssueDateTime><u:DateTimeString format="102">20261102</u:DateTimeString></IssueDateTime></r:ExchangedDocument>
<r:SupplyChainTradeTransaction><ApplicableHeaderTradeAgreement><SellerTradeParty>
<SpecifiedTaxRegistration><ID schemeID="VA">DE111111125</ID></SpecifiedTaxRegistration>
</SellerTradeParty></ApplicableHeaderTradeAgreement>
<PayeePartyCreditorFinancialAccount><IBANID>%s</IBANID></PayeePartyCreditorFinancialAccount>
</r:SupplyChainTradeTransaction></r:CrossIndustryInvoice>`, standard, number, account)
}

// XMLIDocs is a packet with one order for each number.
func XMLIDocs(numbers ...int) string {
	const idoc = `<IDOC BEGIN="1"><EDI_DC40 SEGMENT="1"><DOCNUM>%d</DOCNUM><MESTYP>ORDERS</MESTYP><SNDPRN>ALPHA</SNDPRN></EDI_DC40>` +
		`<E1EDK01 SEGMENT="1"><BELNR>%[1]d</BELNR></E1EDK01></IDOC>` + "\n"
	packet := []byte("<ORDERS05>\n")
	for _, number := range numbers {
		packet = fmt.Appendf(packet, idoc, number)
	}
	return string(packet) + "</ORDERS05>\n"
}

// FlatIDocs is such a packet as a flat file. lineEnd may be empty.
func FlatIDocs(lineEnd string, numbers ...int) string {
	var packet []byte
	for _, number := range numbers {
		packet = fmt.Appendf(packet, "EDI_DC40  100%016d%70s%-63s%-362s%s", number, "", "ORDERS", "ALPHA", lineEnd)
		packet = fmt.Appendf(packet, "%-30s100%016d%14s%-1000d%s", "E2EDK01005", number, "", number, lineEnd)
	}
	return string(packet)
}
