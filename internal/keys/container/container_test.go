package container

import (
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

const smimeHeader = "MIME-Version: 1.0\nContent-Type: application/pkcs7-mime; smime-type=signed-data\n"

func inPEM(p7m string) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "PKCS7", Bytes: []byte(p7m)}))
}

func inZUGFeRD1() string {
	return strings.NewReplacer("urn:un:unece:uncefact:data:standard:CrossIndustryInvoice:100", "urn:ferd:CrossIndustryDocument:invoice:1p0",
		"Entity:100", "Entity:12", "Type:100", "Type:15", "r:CrossIndustryInvoice", "r:CrossIndustryDocument", "r:Exchanged", "r:HeaderExchanged",
		"r:SupplyChain", "r:SpecifiedSupplyChain", "ApplicableHeader", "ApplicableSupplyChain").Replace(invoice)
}

func twoInvoices(second string) string {
	return pdfOf("<</Names<</EmbeddedFiles<</Names[(a) 2 0 R(xrechnung.xml)<</EF<</F 4 0 R>>>>]>>>>>>", fileSpec, attachment(invoice), attachment(second))
}

func containersOfTheInvoice() map[string]string {
	encoded := base64.StdEncoding.EncodeToString([]byte(signed(invoice)))
	return map[string]string{
		"gzip":                      gzipped(invoice),
		"gzip members":              gzipped(invoice[:9]) + gzipped(invoice[9:]) + "\x00\x00\n",
		"p7m":                       signed(invoice) + "\r\n",
		"p7m in chunks":             signedInChunks(invoice[:9], invoice[9:]),
		"base64":                    "\xEF\xBB\xBF\n" + encoded[:64] + "\r\n" + encoded[64:] + "\r\n",
		"PEM":                       inPEM(signed(invoice)),
		"padded p7m":                signed(invoice) + "\x00\x00\x1A",
		"S/MIME":                    smimeHeader + "Content-Transfer-Encoding: base64\n\n" + encoded + "\n\n",
		"binary S/MIME":             "content-type:\r\n application/x-pkcs7-mime\r\n\r\n" + signed(invoice),
		"one invoice, two names":    twoInvoices(invoice),
		"one invoice, two syntaxes": twoInvoices(inZUGFeRD1()),
		"PDF":                       facturX(invoice),
		"packed PDF":                packedPDF(fileSpec, "", plainRow),
		"revised PDF":               revised(facturX("<old/>"), "", "", "", attachment(invoice)),
		"associated file":           pdfOf("<</AF[2 0 R]>>", "<</UF(ZUGFeRD-invoice.xml)/EF<</UF 3 0 R>>>>", "<</Length 4 0 R>>stream\n"+invoice+"\nendstream", fmt.Sprint(len(invoice))),
		"other attachments":         pdfOf("<</Names<</EmbeddedFiles<</Names[(order-x.xml)<</EF<</F 4 0 R>>>>(b) 2 0 R(c.xml)<</EF<</F 4 0 R>>>>]>>>>>>", fileSpec, attachment(invoice), attachment("<a/>")),
		"nested":                    gzipped(signed(signed(facturX(invoice)))),
	}
}

func TestOpen(t *testing.T) {
	t.Parallel()
	for name, value := range containersOfTheInvoice() {
		o := Open([]byte(value))
		require.Equal(t, name == "other attachments", o.Attachments != nil, name)
		require.EqualExportedValues(t, Opened{Content: []byte(invoice), Attachments: o.Attachments}, o, name)
	}
	for _, value := range []string{"", "0", "0123456789", invoice, "MSH|^~\\&|LAB|NORTH|HUB||202611020930", "-----BEGIN CERTIFICATE-----", smimeHeader + "\ncompressed"} {
		require.Zero(t, Open([]byte(value)), value)
	}
}

func TestACutContainerNeverGivesPartOfItsContent(t *testing.T) {
	t.Parallel()
	all := containersOfTheInvoice()
	for _, name := range []string{"gzip", "p7m", "p7m in chunks", "base64", "PDF", "packed PDF"} {
		value := strings.TrimRight(all[name], "\r\n=")
		for cut := 40; cut < len(value); cut++ {
			require.True(t, Open([]byte(value[:cut])).Refused, "%s cut at %d", name, cut)
		}
	}
	cutUpdate := all["revised PDF"][:len(facturX("<old/>"))+1]
	require.Equal(t, refused(msgkey.PDFBroken), Open([]byte(cutUpdate)))
}

type failure struct {
	name, value string
	code        msgkey.Code
	refused     bool
}

func failures() []failure {
	whole := facturX(invoice)
	twice := "<</Names<</EmbeddedFiles<</Names[(a) 2 0 R(factur-x.xml)<</EF<</F 4 0 R>>>>]>>>>>>"
	return []failure{
		{"wrong checksum", gzipped(invoice)[:len(gzipped(invoice))-8] + "12345678", msgkey.GzipBroken, true},
		{"text after gzip", gzipped(invoice) + "more", msgkey.GzipBroken, true},
		{"joined p7m", signed(invoice) + signed("<a/>"), msgkey.P7MBroken, true},
		{"text after p7m", signedInChunks(invoice) + "\nmore", msgkey.P7MBroken, true},
		{"joined base64", base64.StdEncoding.EncodeToString([]byte(signed(invoice) + signed("<a/>"))), msgkey.P7MBroken, true},
		{"joined PEM", inPEM(signed(invoice)) + inPEM(signed("<a/>")), msgkey.P7MBroken, true},
		{"joined S/MIME", strings.Repeat(smimeHeader+"\n"+signed(invoice), 2), msgkey.P7MBroken, true},
		{"joined PDF", whole + whole, msgkey.PDFBroken, true},
		{"encrypted S/MIME", smimeHeader + "\n" + der(0x30, cmsEnveloped, der(0xA0)), msgkey.P7MEncrypted, false},
		{"two invoices, two names", twoInvoices("<a/>"), msgkey.PDFMultipleInvoices, true},
		{"two invoices, two syntaxes", twoInvoices(strings.Replace(inZUGFeRD1(), ">17<", ">18<", 1)), msgkey.PDFMultipleInvoices, true},
		{"five containers", gzipped(gzipped(gzipped(signed(whole)))), msgkey.ContainerTooDeep, true},
		{"encrypted", der(0x30, cmsEnveloped, der(0xA0)), msgkey.P7MEncrypted, false},
		{"detached", cms(der), msgkey.P7MDetached, false},
		{"no SignedData", der(0x30, cmsSigned, der(0xA0, der(0x04, "x"))), msgkey.P7MBroken, true},
		{"deep BER", "\x30\x80" + cmsSigned + strings.Repeat("\x30\x80", 100), msgkey.ContainerTooComplex, true},
		{"plain PDF", pdfOf("<</Type/Catalog>>"), msgkey.PDFNoInvoice, false},
		{"signed plain PDF", signed(pdfOf("<</Type/Catalog>>")), msgkey.PDFNoInvoice, false},
		{"another attachment", pdfOf(catalog, "<</F(notes.xml)/EF<</F 3 0 R>>>>", attachment(invoice)), msgkey.PDFNoInvoice, false},
		{"unreadable plain PDF", "%PDF-1.4\nstartxref\n3\n%%EOF", msgkey.PDFBroken, false},
		{"encrypted PDF", revised(whole, "/Encrypt 8 0 R"), msgkey.PDFEncrypted, true},
		{"encrypted plain PDF", revised(pdfOf("<<>>"), "/Encrypt 8 0 R"), msgkey.PDFEncrypted, false},
		{"two invoices", pdfOf(twice, fileSpec, attachment(invoice), attachment("<a/>")), msgkey.PDFMultipleInvoices, true},
		{"the library panics", pdfOf(catalog, fileSpec, stream("/Type/EmbeddedFile/Filter/LZWDecode", "x")), msgkey.PDFBroken, true},
		{"a cycle of revisions", revised(whole, fmt.Sprintf("/Prev %d", len(whole))), msgkey.PDFBroken, true},
		{"a cycle of names", pdfOf("<</Names<</EmbeddedFiles 2 0 R>>>>", "<</Kids[2 0 R 2 0 R]>>"), msgkey.ContainerTooComplex, true},
		// Given to the library as they are, these exhaust memory or the stack, or never end.
		{"a huge table", packedPDF(fileSpec, "/Size 99999999999", plainRow), msgkey.PDFBroken, true},
		{"a huge object number", packedPDF(fileSpec, "/Index[99999999999 5]", plainRow), msgkey.ContainerTooComplex, true},
		{"empty rows", packedPDF(fileSpec, "/W[0 0 0]/Size 99999999999", plainRow), msgkey.ContainerTooComplex, true},
		{"huge rows", packedPDF(fileSpec, "/DecodeParms<</Predictor 12/Columns 99999999999>>", plainRow), msgkey.PDFBroken, true},
		{"a stream in itself", packedPDF(fileSpec, "", func(int) string { return "\x02\x00\x04\x00" }), msgkey.PDFBroken, true},
		{"an open string", packedPDF("<41", "", plainRow), msgkey.PDFBroken, true},
	}
}

// expensive lists input at or beyond the limits.
func expensive() []failure {
	zeros := strings.Repeat("\x00", 1<<20)
	return []failure{
		{"gzip bomb", strings.Repeat(gzipped(zeros), 33), msgkey.ContainerTooLarge, true},
		{"PDF bomb", facturX(strings.Repeat(zeros, 33)), msgkey.ContainerTooLarge, true},
		{"empty members", gzipped(strings.Repeat(gzipped(""), 100_000)), msgkey.ContainerTooComplex, true},
		{"tiny chunks", signedInChunks(slices.Repeat([]string{"a"}, maxElements)...), msgkey.ContainerTooComplex, true},
		{"a long array", packedPDF("["+strings.Repeat("/a", maxLexed/2)+"]", "", plainRow), msgkey.ContainerTooComplex, true},
	}
}

func TestCodesNameTheCause(t *testing.T) {
	t.Parallel()
	for _, c := range slices.Concat(failures(), expensive()) {
		o := Open([]byte(c.value))
		require.Equal(t, c.code, o.Code, c.name)
		require.Equal(t, c.refused, o.Refused, c.name)
	}
	require.Len(t, Open([]byte(strings.Repeat(gzipped(strings.Repeat("a", 1<<20)), 32))).Content, maxUnpacked)
}

func keyOf(t *testing.T, value string, headers map[string]string, names ...string) string {
	t.Helper()
	chain, err := msgkey.Options{Version: Since}.NewChain(names...)
	require.NoError(t, err)
	found, code := Extract(chain, names, &msgkey.Message{Value: []byte(value), Header: func(name string, back int) ([]byte, bool) {
		text, ok := headers[name]
		return []byte(text), ok && back == 0
	}})
	return found.Key + string(code)
}

func TestWhichKeyAContainerGets(t *testing.T) {
	t.Parallel()
	const transportKey = "as2:A/1@a"
	chain := []string{msgkey.Header, msgkey.Auto, msgkey.AS2}
	transport := map[string]string{"message-id": "<1@a>", "as2-from": "A"}
	for name, value := range containersOfTheInvoice() {
		require.Equal(t, invoiceKey, keyOf(t, value, transport, chain...), name)
	}
	for _, value := range []string{gzipped("a;1"), signed("a;1")} {
		require.Equal(t, transportKey, keyOf(t, value, transport, chain...))
		require.Equal(t, fmt.Sprintf("content:sha256:%x", msgkey.PayloadSHA256([]byte(value))), keyOf(t, value, nil, msgkey.Auto, msgkey.Content))
	}
	require.Equal(t, string(msgkey.XMLNotWellFormed), keyOf(t, gzipped(invoice[:400]), transport, chain...))
	for _, c := range failures() {
		require.Equal(t, string(c.code), keyOf(t, c.value, nil, chain...), c.name)
		require.Equal(t, "hdr:K", keyOf(t, c.value, map[string]string{"dedup-key": "K"}, chain...), c.name)
		require.Equal(t, transportKey, keyOf(t, c.value, transport, msgkey.AS2, msgkey.Auto), c.name)
		require.Equal(t, map[bool]string{true: string(c.code), false: transportKey}[c.refused], keyOf(t, c.value, transport, chain...), c.name)
	}
}

func TestZUGFeRD1HasTheKeyOfItsSuccessor(t *testing.T) {
	t.Parallel()
	old := inZUGFeRD1()
	require.Equal(t, invoiceKey, keyOf(t, facturX(old), nil, msgkey.Auto))
	released, err := msgkey.Options{Version: msgkey.Version2}.NewChain(msgkey.Auto)
	require.NoError(t, err)
	_, code := released.Extract(&msgkey.Message{Value: []byte(old)})
	require.Equal(t, msgkey.KeyNotFound, code)
}

func FuzzOpen(f *testing.F) {
	for _, value := range containersOfTheInvoice() {
		f.Add([]byte(value))
	}
	for _, c := range failures() {
		f.Add([]byte(c.value))
	}
	f.Fuzz(func(t *testing.T, value []byte) {
		before := string(value)
		o := Open(value)
		require.Equal(t, before, string(value))
		require.Equal(t, o, Open(value))
		require.LessOrEqual(t, len(o.Content), max(maxUnpacked, len(value)))
		require.True(t, o.Code == "" || slices.Contains(msgkey.Codes(), o.Code), o.Code)
	})
}

// FuzzDefinite runs outside the recover of openP7M. What it writes must be a fixed point.
func FuzzDefinite(f *testing.F) {
	f.Add([]byte(signedInChunks("a", "bc")))
	f.Add([]byte(signed(invoice)))
	f.Fuzz(func(t *testing.T, value []byte) {
		if out, _, code := definite(value); code == "" {
			again, _, code := definite(out)
			require.Empty(t, code)
			require.Equal(t, out, again)
		}
	})
}

func BenchmarkOpen(b *testing.B) {
	ordinary := []failure{
		{name: "no container", value: invoice},
		{name: "PDF", value: facturX(invoice)},
		{name: "p7m of 5 MB", value: signedInChunks(slices.Repeat([]string{strings.Repeat("a", 1000)}, 5000)...)},
	}
	for _, c := range slices.Concat(ordinary, expensive()) {
		b.Run(c.name, func(b *testing.B) {
			b.ReportAllocs()
			for value := []byte(c.value); b.Loop(); {
				Open(value)
			}
		})
	}
}
