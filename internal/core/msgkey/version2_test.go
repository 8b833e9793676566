package msgkey_test

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

const ordersKey2 = "edifact:SENDER:14/HUB:14/77001"

// keyCase is a payload and its key or code.
type keyCase struct{ name, value, want string }

func version2Cases() []keyCase {
	return slices.Concat(documentCases(), formatCases(), brokenCases(), unreadCases())
}

func documentCases() []keyCase {
	parties := partyOf("AccountingSupplierParty", "DE1") + partyOf("AccountingCustomerParty", "DE2")
	bill := ublOf("Invoice", "<b:InvoiceTypeCode>380</b:InvoiceTypeCode>"+parties)
	traders := partyOf("SellerSupplierParty", "DE1") + partyOf("BuyerCustomerParty", "DE2")
	declared := func(name, id string) string {
		return `<?xml version="1.0" encoding="` + name + `"?>` + edited(bill, ">17<", ">"+id+"<")
	}
	const rest, polish = "/17/2026-11-02", "ubl:inv/vat:DE1/%C5%81/2026-11-02"
	return []keyCase{
		{"invoice", bill, "ubl:inv/vat:DE1" + rest},
		{"credit note code", edited(bill, "380", "381"), "ubl:cn/vat:DE1" + rest},
		{"self-billed code", edited(bill, "380", "389"), "ubl:inv/vat:DE1" + rest + "/by:vat:DE2"},
		{"self-billed root", ublOf("SelfBilledCreditNote", parties), "ubl:cn/vat:DE1" + rest + "/by:vat:DE2"},
		{"VAT slash", edited(bill, "DE1", "/"), "ubl:inv/ep::5" + rest},
		{"VAT N/A", edited(bill, "DE1", "n/a"), "ubl:inv/ep::5" + rest},
		{"VAT zeros", edited(bill, "DE1", "DE000"), "ubl:inv/ep::5" + rest},
		{"tax number", edited(bill, "VAT", "FC", ">5<", ">N/A<"), "ubl:inv/tax:DE1" + rest},
		{"only a name", edited(bill, "DE1", "/", "<b:EndpointID>5</b:EndpointID>", "<a:PartyName><b:Name>A B</b:Name></a:PartyName>"), "ubl:inv/id:name:A%20B" + rest},
		{"CII", ciiOf("380", "12/3"), "cii:inv/tax:12%2F3" + rest},
		{"CII self-billed, only names", ciiOf("261", "0"), "cii:cn/id:name:A" + rest + "/by:id:name:B"},
		{"account number", ublOf("Invoice", "<a:AccountingSupplierParty><b:CustomerAssignedAccountID>5</b:CustomerAssignedAccountID></a:AccountingSupplierParty>"), "ubl:inv/id:account:5" + rest},
		{"order", ublOf("Order", traders), "ubl:Order/vat:DE2" + rest},
		{"order in SBDH", edited(sbdhEnvelope, `<Order xmlns="urn:x"/>`, ublOf("Order", traders)), "ubl:Order/vat:DE2" + rest},
		{"order, only a name", ublOf("Order", "<a:BuyerCustomerParty><a:Party><a:PartyName><b:Name>A B</b:Name></a:PartyName></a:Party></a:BuyerCustomerParty>"), "ubl:Order/id:name:A%20B" + rest},
		{"order change", ublOf("OrderChange", "<b:SequenceNumberID>2</b:SequenceNumberID>"+traders), "ubl:OrderChange/vat:DE2" + rest + "/seq:2"},
		{"order response", ublOf("OrderResponse", "<b:OrderResponseCode>AP</b:OrderResponseCode>"+traders), "ubl:OrderResponse/vat:DE1" + rest + "/status:AP"},
		{"UTF-16", inUTF16(declared("UTF-16", "Ł")), polish},
		{"UTF-8 declared as UTF-16", declared("utf-16", "Ł"), polish},
		{"ISO-8859-2", declared("ISO-8859-2", "\xA3"), polish},
		{"cp1250", declared("cp1250", "\xA3"), polish},
	}
}

func formatCases() []keyCase {
	const idoc, hl7, vda = "idoc:SAPP01:ALPHA:100/HUB/ORDERS/17", "hl7:LAB:NORTH/HUB/ORU:R01/M17", "vda:511/ALPHA/HUB/00017"
	return []keyCase{
		{"mailbox line, EDIFACT", "HDR 1\r\n" + orders, ordersKey2},
		{"mailbox line, X12", "HDR 1\n" + invoice, "x12:ZZ:ACMEBUYER/01:009876543/000004711"},
		{"open UNZ", strings.TrimRight(orders, "'\n"), ordersKey2},
		{"HL7", hl7Message, hl7},
		{"HL7 test in MLLP", "\v" + edited(hl7Message, "|P|", "|T|") + "\x1c\r", hl7 + "/T"},
		{"HL7 batch of one", "BHS|^~\\&\r" + hl7Message + "BTS|1", hl7},
		{"TRADACOMS", stxOrders, "tradacoms:501/HUB/17/ORDHDR"},
		{"VDA lines", vdaCallOff("\r\n"), vda},
		{"VDA blocks", vdaCallOff(""), vda},
		{"IDoc lines", flatIDoc("\n"), idoc},
		{"IDoc blocks", flatIDoc(""), idoc},
		{"IDoc XML", idocInXML, idoc},
		{"KSeF for a farmer", edited(ksefInvoice, "Fa>", "FakturaRR>", "Podmiot1", "Podmiot2", "P_1", "P_4B", "P_2", "P_4C"), "ksef:VAT/123/F%2F1/2026-11-02"},
		{"KSeF", ksefInvoice, "ksef:VAT/123/F%2F1/2026-11-02"},
		{"FatturaPA", fattura, "fatturapa:TD01/IT:123/17/2026-11-02"},
		{"FatturaPA by the buyer", edited(fattura, "TD01", "TD17"), "fatturapa:TD17/IT:123/17/2026-11-02/456"},
		{"FatturaPA lot", edited(fattura, fatturaBody, fatturaBody+edited(fatturaBody, "17", "18")), "fatturapa:TD01:TD01/IT:123/17:18/2026-11-02:2026-11-02"},
		{"XML paths", customXML, "xml:PO/ALPHA/17"},
	}
}

// brokenCases end the chain.
func brokenCases() []keyCase {
	return []keyCase{
		{"cut EDIFACT", strings.TrimRight(orders, "1'\n"), "edifact.no_unz"},
		{"EDIFACT bundle", orders + orders, "edifact.multiple_interchanges"},
		{"cut X12", invoice[:150], "x12.no_iea"},
		{"cut order", ublOf("Order", "")[:100], "xml.not_well_formed"},
		{"cut JSON", `{"id":`, "json.not_json"},
		{"deep XML", strings.Repeat("<PO>", 201), "xml.too_deep"},
		{"XML bundle", edited(customXML, "</No>", "</No><No>18</No>"), "xml.repeated_path"},
		{"FatturaPA without number", edited(fattura, "17", ""), "fatturapa.missing_field"},
		{"KSeF without seller", edited(ksefInvoice, "123", ""), "ksef.missing_field"},
		{"cut IDoc", flatIDoc("")[:900], "idoc.truncated"},
		{"IDoc without sender", edited(idocInXML, "SAPP01", "", "ALPHA", ""), "idoc.missing_sender"},
		{"IDoc bundle", flatIDoc("") + flatIDoc(""), "idoc.multiple_documents"},
		{"IDoc XML bundle", edited(idocInXML, "</IDOC>", "</IDOC><IDOC><EDI_DC40/></IDOC>"), "idoc.multiple_documents"},
		{"cut STX", stxOrders[:20], "tradacoms.bad_stx"},
		{"cut TRADACOMS", edited(stxOrders, "END=1'", ""), "tradacoms.no_end"},
		{"TRADACOMS bundle", stxOrders + stxOrders, "tradacoms.multiple_transmissions"},
		{"cut VDA", vdaCallOff("")[:256], "vda.no_trailer"},
		{"VDA bundle", vdaCallOff("") + vdaCallOff(""), "vda.multiple_transmissions"},
		{"cut HL7", hl7Message[:56], "hl7.truncated"},
		{"HL7 without ID", edited(hl7Message, "M17", ""), "hl7.missing_control_id"},
		{"HL7 bundle", hl7Message + hl7Message, "hl7.multiple_messages"},
	}
}

// unreadCases have no key but are not broken, so the next extractor is tried.
func unreadCases() []keyCase {
	return []keyCase{
		{"gzip", "\x1f\x8b\x08", "payload.gzip"},
		{"zip", "PK\x03\x04", "payload.zip"},
		{"Avro", "Obj\x01", "payload.avro"},
		{"bad UTF-16", inUTF16(hl7Message) + "\x00\xD8", "payload.encoding"},
		{"a word like ISA", "ISABEL;17\n", "key.not_found"},
		{"PGP", "-----BEGIN PGP MESSAGE-----\nx", "as4.bad_multipart"},
		{"other XML with a DTD", `<!DOCTYPE Pip SYSTEM "p.dtd"><Pip/>`, "xml.dtd_forbidden"},
		{"other XML", "<Faktura/>", "key.not_found"},
		{"missing path", "<PO/>", "xml.path_not_found"},
		{"IDoc without number", edited(idocInXML, "17", "000"), "idoc.missing_number"},
	}
}

func chain2(t testing.TB, names ...string) msgkey.Chain {
	t.Helper()
	c, err := msgkey.Options{Version: msgkey.Version2, KeyHeaders: []string{"id"}, JSONPointers: []string{"/id"}, XMLPaths: []string{"/PO/@from", "/PO/No"}}.NewChain(names...)
	require.NoError(t, err)
	return c
}

func resultOf(c msgkey.Chain, value string) string {
	found, code := c.Extract(message([]byte(value), map[string]string{"Message-ID": "<1@A B>", "AS2-From": "A"}))
	return found.Key + string(code)
}

func TestVersion2(t *testing.T) {
	t.Parallel()
	for _, c := range version2Cases() {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			require.Equal(t, c.want, resultOf(chain2(t, msgkey.Auto), c.value))
		})
	}
	require.Equal(t, msgkey.XMLUnknownRoot, chain2(t, msgkey.XML).Attempts(message([]byte("<a/>"), nil))[0].Code)
}

func TestOnlyBrokenPayloadsEndTheChain(t *testing.T) {
	t.Parallel()
	chain := chain2(t, msgkey.Auto, msgkey.AS2)
	for _, c := range brokenCases() {
		require.Equal(t, c.want, resultOf(chain, c.value), c.name)
	}
	for _, c := range unreadCases() {
		require.Equal(t, "as2:A/1@A%20B", resultOf(chain, c.value), c.name)
	}
}

func TestSchemaIDDoesNotMatter(t *testing.T) {
	t.Parallel()
	chain := chain2(t, msgkey.Auto)
	for id := range 1 << 16 {
		frame := string([]byte{0, 0, 0, byte(id >> 8 & 0xFF), byte(id & 0xFF)})
		require.Equal(t, "json:7", resultOf(chain, frame+`{"id":7}`), id)
		require.Equal(t, "payload.avro", resultOf(chain, frame+"\x02a"), id)
	}
}

func TestDocumentsWithoutIssuerStayDistinct(t *testing.T) {
	t.Parallel()
	chain, one := chain2(t, msgkey.Auto), ublOf("Waybill", "<b:Note>1</b:Note>")
	require.NotEqual(t, resultOf(chain, one), resultOf(chain, edited(one, ">1<", ">2<")))
	require.Equal(t, resultOf(chain, one), resultOf(chain, edited(sbdhEnvelope, `<Order xmlns="urn:x"/>`, one)))
}

func TestEDIFACTGroups(t *testing.T) {
	t.Parallel()
	grouped := edited(orders, "UNH+", "UNG+ORDERS+D1+HUB+261102:0930+7'UNH+")
	require.Equal(t, ordersKey2+"/1:ORDERS", keyOrCode(t, msgkey.Options{EDIFACTMessages: true}, grouped))
	require.Equal(t, ordersKey2+"/ORDERS:D1:HUB:7/1:ORDERS", keyOrCode(t, msgkey.Options{Version: msgkey.Version2, EDIFACTMessages: true}, grouped))
	require.Equal(t, ordersKey2+"/ORDERS:D1:HUB:7", keyOrCode(t, msgkey.Options{Version: msgkey.Version2, X12Level: msgkey.X12Groups}, grouped))
}

func TestContentKey(t *testing.T) {
	t.Parallel()
	chain, err := msgkey.NewChain(msgkey.Auto, msgkey.Content)
	require.NoError(t, err)
	require.Equal(t, fmt.Sprintf("content:sha256:%x", sha256.Sum256([]byte("%PDF"))), resultOf(chain, "%PDF"))
	require.Equal(t, "empty_payload", resultOf(chain, " "))
}

func TestExplicitKeysKeepTheirEncoding(t *testing.T) {
	t.Parallel()
	key, _ := msgkey.Explicit([]byte("idoc:4711"))
	require.Equal(t, "hdr:idoc%3A4711", key)
	key, _ = msgkey.Version1.Explicit([]byte("xml:PO/17"))
	require.Equal(t, "hdr:xml%3APO%2F17", key)
}

func TestBadXMLPaths(t *testing.T) {
	t.Parallel()
	for _, paths := range [][]string{
		nil, {""}, {"PO/No"}, {"//No"}, {"/x:PO"}, {"/PO/No[1]"}, {"/@id"}, {"/PO/*"}, {"/A/x", "/B/x"}, {"/A", "/A/x"}, {strings.Repeat("/a", 16)},
	} {
		_, err := msgkey.Options{XMLPaths: paths}.NewChain(msgkey.XML)
		require.ErrorContains(t, err, "XMLPaths", paths)
	}
}

func TestJCS(t *testing.T) {
	t.Parallel()
	mode, err := msgkey.NewMode(msgkey.HashJCS)
	require.NoError(t, err)
	form, _ := mode.Form(message([]byte("\x00\x00\x00\x00\x01"+`{"b": 1.0, "a": "\u0041"}`), nil))
	require.Equal(t, []byte(`{"a":"A","b":1}`), form)
	for _, text := range []string{`{"a":1,"a":2}`, `[9007199254740993]`, `["\ud800"]`, `{`, strings.Repeat("[", 201) + strings.Repeat("]", 201)} {
		_, ok := mode.Form(message([]byte(text), nil))
		require.False(t, ok, text)
	}
}

// FuzzVersion2 runs every reader. Each key must be accepted back as an explicit key.
func FuzzVersion2(f *testing.F) {
	for _, c := range version2Cases() {
		f.Add([]byte(c.value))
	}
	f.Add([]byte(`{"id":[1.5,"a"]}`))
	chain := chain2(f, msgkey.Names()...)
	mode, err := msgkey.NewMode(msgkey.HashJCS)
	require.NoError(f, err)
	f.Fuzz(func(t *testing.T, value []byte) {
		m := message(value, nil)
		mode.Canonical(m)
		for _, a := range chain.Attempts(m) {
			if a.Code != "" {
				require.Contains(t, msgkey.Codes(), a.Code)
				continue
			}
			for _, key := range []string{a.Found.Key, a.Found.KeyWithDate()} {
				require.True(t, msgkey.Canonical([]byte(key)) && msgkey.Extractable(key), key)
			}
		}
	})
}

func BenchmarkVersion2Formats(b *testing.B) {
	const line = "<Line><Name>Spare part for a pump</Name><Quantity>10</Quantity></Line>\n"
	for _, c := range []struct{ name, value, before, filler string }{
		{"order", ublOf("Order", partyOf("BuyerCustomerParty", "DE2")), "</Order>", line},
		{"fatturapa", fattura, "</FatturaElettronicaBody>", line},
		{"ksef", ksefInvoice, "</Fa>", line},
		{"idoc-xml", idocInXML, "</IDOC>", line},
		{"idoc", flatIDoc("\n"), "E2EDK", fmt.Sprintf("%-200s\n", "E2EDP01")},
		{"tradacoms", stxOrders, "MTR", "OLD=1+5000000000001+++1+10'"},
		{"vda", vdaCallOff(""), "51902", fmt.Sprintf("%-128s", "51301")},
		{"hl7", hl7Message, "PID", "OBX|1|NM|GLU^Glucose||5.2|mmol/L\r"},
	} {
		b.Run(c.name, func(b *testing.B) { benchmark(b, repeated(c.value, c.before, c.filler, 1<<20)) })
	}
}
