package container

import (
	"crypto/sha256"
	"encoding/base64"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

func inProfile(profile string) string {
	return strings.Replace(invoice, "<r:ExchangedDocument>", "<r:ExchangedDocumentContext><GuidelineSpecifiedDocumentContextParameter>\n<ID>"+profile+
		"</ID></GuidelineSpecifiedDocumentContextParameter></r:ExchangedDocumentContext><r:ExchangedDocument>", 1)
}

// page describes a Factur-X PDF with one page, which links to itself.
type page struct{ xml, drawn, image, entries, attached string }

func (p page) String() string {
	names := "(a) 2 0 R"
	if p.attached != "" {
		names += "(hours.csv)<</EF<</F 8 0 R>>>>"
	}
	return pdfOf("<</Pages 4 0 R/Names<</EmbeddedFiles<</Names["+names+"]>>>>>>", fileSpec, attachment(p.xml), "<</Type/Pages/Kids[5 0 R]>>",
		"<</Type/Page/Parent 4 0 R/Contents 6 0 R/Resources<</XObject<</I 7 0 R>>>>/Annots[<</P 5 0 R/Dest[5 0 R/Fit]>>]"+p.entries+">>",
		p.drawn, stream("/Filter/DCTDecode", p.image), p.attached)
}

func hashOf(t *testing.T, name, value string) [sha256.Size]byte {
	t.Helper()
	mode, err := msgkey.NewMode(name)
	require.NoError(t, err)
	m := &msgkey.Message{Value: []byte(value)}
	require.Empty(t, Unpack(m).Code)
	sum, ok := mode.Canonical(m)
	require.True(t, ok)
	return sum
}

func TestThePageCountsWhereItIsTheInvoice(t *testing.T) {
	t.Parallel()
	for profile, counts := range map[string]bool{
		"urn:factur-x.eu:1p0:minimum": true, "urn:factur-x.eu:1p0:basicwl": true, "urn:zugferd.de:2p0:minimum": true,
		"urn:cen.eu:en16931:2017": false, "urn:cen.eu:en16931:2017#compliant#urn:factur-x.eu:1p0:basic": false,
	} {
		xml, drawn := inProfile(profile), stream("", "(Account 1111)Tj")
		sum := hashOf(t, "body", page{xml: xml, drawn: drawn}.String())
		for _, other := range []string{xml, page{xml: xml, drawn: stream("", "(Account 2222)Tj")}.String(), page{xml: xml, drawn: drawn, image: "scan"}.String()} {
			require.Equal(t, counts, sum != hashOf(t, "body", other), profile)
		}
		rewritten := page{xml: xml, drawn: stream("/Filter/FlateDecode", deflated("(Account 1111)Tj")), entries: "/LastModified(D:2026)"}
		require.Equal(t, sum, hashOf(t, "body", gzipped(signed(rewritten.String()))), profile)
	}
}

func TestFurtherAttachmentsCount(t *testing.T) {
	t.Parallel()
	with := func(attached string) string { return page{xml: invoice, attached: attached}.String() }
	pinned := func(text string) string {
		return page{xml: invoice, image: text, entries: "/Annots[<</Subtype/FileAttachment/FS<</EF<</F 7 0 R>>>>>>]"}.String()
	}
	for _, mode := range []string{"body", "c14n"} {
		sums := map[[sha256.Size]byte]bool{}
		for _, value := range []string{with(""), with(attachment("8 h")), with(attachment("9 h")), with(stream("/Filter/LZWDecode", "x")), pinned("8 h"), pinned("9 h")} {
			sums[hashOf(t, mode, value)] = true
		}
		require.Len(t, sums, 6)
		require.Equal(t, hashOf(t, mode, invoice), hashOf(t, mode, with("")))
		require.Equal(t, hashOf(t, mode, with(attachment("8 h"))), hashOf(t, mode, with(stream("", "8 h"))))
	}
}

func TestUnreadablePagesCostNoKey(t *testing.T) {
	t.Parallel()
	for _, drawn := range []string{"[6 0 R 6 0 R]", "<</Length 99999>>stream\n", "<41"} {
		a := page{xml: inProfile("urn:factur-x.eu:1p0:minimum"), drawn: drawn}
		b := a
		b.entries = "/LastModified(D:2026)"
		require.Equal(t, invoiceKey, keyOf(t, a.String(), nil, msgkey.Auto))
		require.NotEqual(t, hashOf(t, "body", a.String()), hashOf(t, "body", b.String()), drawn)
	}
}

func TestAStreamMayLackOnlyItsChecksum(t *testing.T) {
	t.Parallel()
	whole := deflated(invoice)
	with := func(entries, data string) string {
		return pdfOf(catalog, fileSpec, stream(entries+"/Filter/FlateDecode", data))
	}
	for cut := 1; cut < len(whole); cut++ {
		want := map[bool]string{true: invoiceKey, false: string(msgkey.PDFBroken)}[cut <= 4]
		require.Equal(t, want, keyOf(t, with("/Type/EmbeddedFile", whole[:len(whole)-cut]), nil, msgkey.Auto), cut)
	}
	bare := whole[:len(whole)-4]
	require.Equal(t, invoiceKey, keyOf(t, with("/Type/EmbeddedFile", bare+"\r\n"), nil, msgkey.Auto))
	for _, wrong := range []string{"xx", "xxxx"} {
		require.Equal(t, refused(msgkey.PDFBroken), Open([]byte(with("/Type/EmbeddedFile", bare+wrong))))
	}
	// Release 0.3.0 stored this one under its transport key.
	unmarked := pdfOf("<</AF[2 0 R]>>", fileSpec, stream("/Filter/FlateDecode", bare))
	require.Equal(t, "as2:A/1", keyOf(t, unmarked, map[string]string{"message-id": "1", "as2-from": "A"}, msgkey.Auto, msgkey.AS2))
}

func TestCertificatesAreNotParsed(t *testing.T) {
	t.Parallel()
	const data, one = "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x01", "\x02\x01\x01"
	negativeSerial := der(0x30, der(0x30, der(0x02, "\xFF")))
	with := func(content string) []byte {
		return []byte(der(0x30, cmsSigned, der(0xA0, der(0x30, one, der(0x31), der(0x30, data, content), der(0xA0, negativeSerial), der(0x31)))))
	}
	require.Equal(t, Opened{Content: []byte(invoice), wrappers: []string{"p7m"}}, Open(with(der(0xA0, der(0x04, invoice)))))
	require.Equal(t, Opened{Code: msgkey.P7MDetached}, Open(with("")))
}

func inPeppol(instance, receiver, content string) string {
	text := base64.StdEncoding.EncodeToString([]byte(content))
	return `<StandardBusinessDocument xmlns="http://www.unece.org/cefact/namespaces/StandardBusinessDocumentHeader"><StandardBusinessDocumentHeader>` +
		`<Receiver><Identifier>` + receiver + `</Identifier></Receiver><DocumentIdentification><InstanceIdentifier>` + instance +
		`</InstanceIdentifier></DocumentIdentification></StandardBusinessDocumentHeader><BinaryContent xmlns="http://peppol.eu/xsd/ticc/envelope/1.0" ` +
		`mimeType="application/pdf">` + text[:40] + "&#13;\n" + text[40:] + `</BinaryContent></StandardBusinessDocument>`
}

func TestBodyReadsFacturXInPeppolsEnvelope(t *testing.T) {
	t.Parallel()
	xml := strings.Replace(invoice, "</SellerTradeParty>", `</SellerTradeParty><BuyerTradeParty><URIUniversalCommunication>`+
		`<URIID schemeID="0225">7</URIID></URIUniversalCommunication></BuyerTradeParty>`, 1)
	sum := hashOf(t, "body", xml)
	require.Equal(t, sum, hashOf(t, "body", inPeppol("1", "0225:7", facturX(xml))))
	require.NotEqual(t, sum, hashOf(t, "body", inPeppol("1", "0225:8", facturX(xml))))
	require.NotEqual(t, sum, hashOf(t, "body", inPeppol("1", "0225:7", page{xml: xml, attached: attachment("8 h")}.String())))
	require.True(t, Is([]byte(inPeppol("1", "0225:7", facturX(xml)))))
}
