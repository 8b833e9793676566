package msgkey_test

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/core/msgkey"
)

const hl7Key = "hl7:LAB:NORTH/HUB/ORU:R01/M17"

// version3Cases are the payloads for which version 3 differs from version 2.
func version3Cases() []keyCase { return slices.Concat(invoiceCases3(), flatCases3()) }

func billOf(typeCode, party string) string {
	return ublOf("Invoice", "<b:InvoiceTypeCode>"+typeCode+"</b:InvoiceTypeCode><a:AccountingSupplierParty><a:Party>"+party+"</a:Party></a:AccountingSupplierParty>")
}

func invoiceCases3() []keyCase {
	const (
		rest     = "/17/2026-11-02"
		endpoint = `<b:EndpointID schemeID="0088">5</b:EndpointID>`
		local    = `<a:PartyIdentification><b:ID>1</b:ID></a:PartyIdentification>`
		global   = `<a:PartyIdentification><b:ID schemeID="0060">7</b:ID></a:PartyIdentification>`
		legal    = `<a:PartyLegalEntity><b:RegistrationName>A B</b:RegistrationName><b:CompanyID>HRB 1</b:CompanyID></a:PartyLegalEntity>`
		test     = `<r:ExchangedDocumentContext><TestIndicator><u:Indicator>true</u:Indicator></TestIndicator></r:ExchangedDocumentContext>`
	)
	order := edited(billOf("", local+endpoint), "Invoice", "Order", "AccountingSupplier", "BuyerCustomer")
	named := edited(fattura, "</IdFiscaleIVA>", "</IdFiscaleIVA><Anagrafica><Nome>A</Nome><Cognome>B</Cognome></Anagrafica>")
	return []keyCase{
		{"pro forma", billOf("325", endpoint), "ubl:325/ep:0088:5" + rest},
		{"debit note", billOf("383", endpoint), "ubl:dn/ep:0088:5" + rest},
		{"CII prepayment", ciiOf("386", "12"), "cii:386/tax:12" + rest},
		{"CII test", edited(ciiOf("380", "12"), "<r:ExchangedDocument>", test+"<r:ExchangedDocument>"), "cii:inv/tax:12" + rest + "/T"},
		{"local ID and endpoint", billOf("380", local+endpoint+legal), "ubl:inv/ep:0088:5" + rest},
		{"local and global ID", billOf("380", local+global), "ubl:inv/id:0060:7" + rest},
		{"only local IDs", billOf("380", local+legal), "ubl:inv/reg::HRB%201:A%20B" + rest},
		{"order with a local ID", order, "ubl:Order/ep:0088:5" + rest},
		{"CII with a local ID", edited(ciiOf("380", "12"), "<Name>A", "<ID>1</ID><Name>A"), "cii:inv/tax:12" + rest},
		{"UBL number N/A", edited(billOf("380", endpoint), ">17<", ">N/A<"), "ubl.missing_id"},
		{"UBL order number NA", edited(order, "<b:ID>17</b:ID>", "<b:ID>NA</b:ID><b:UUID>17</b:UUID>"), "ubl:Order/ep:0088:5" + rest},
		{"revision date with a zone", edited(order, "</Order>", "<b:RevisionDate>2026-11-03Z</b:RevisionDate></Order>"), "ubl:Order/ep:0088:5" + rest + "/revised:2026-11-03"},
		{"SBDH with the nil UUID", edited(sbdhEnvelope, "7d0c3a5e-2f5b", "00000000-0000-0000-0000-000000000000"), "sbdh.missing_instance_id"},
		{"cXML payloadID null", `<cXML payloadID="null"/>`, "cxml.missing_payload_id"},
		{"FatturaPA lot", edited(fattura, fatturaBody, fatturaBody+edited(fatturaBody, "17", "18")), "fatturapa.multiple_invoices"},
		{"FatturaPA spellings", edited(fattura, "11-02", "11-02+01:00", ">IT<", ">it<", "123", "1 23"), "fatturapa:TD01/IT:123" + rest},
		{"FatturaPA placeholder and name", edited(named, "123", "OO99999999999"), "fatturapa:TD01/name:A%20B" + rest},
		{"FatturaPA placeholder", edited(fattura, "123", "0000000"), "fatturapa.missing_field"},
		{"KSeF spellings", edited(ksefInvoice, "11-02", "11-02Z", ">123<", ">1-23<"), "ksef:VAT/123/F%2F1/2026-11-02"},
		{"KSeF placeholder and name", edited(ksefInvoice, "123</NIP>", "9999999999</NIP><Nazwa>A</Nazwa>"), "ksef:VAT/name:A/F%2F1/2026-11-02"},
		{"KSeF number -", edited(ksefInvoice, "F/1", "-"), "ksef.missing_field"},
	}
}

func flatCases3() []keyCase {
	const idoc, vda, stx = "idoc:SAPP01:ALPHA:100/HUB/ORDERS/17", "vda:511/ALPHA/HUB/00017", "tradacoms:501/HUB/17/ORDHDR"
	const batch = "FHS|^~\\&\rBHS|^~\\&\r"
	caret := edited(hl7Message, "|", "^", "^", "~", "~", "|")
	umlaut := edited(vdaCallOff(""), "51201 ", "51201Ä")
	return []keyCase{
		{"EDIFACT syntax test", edited(orders, "0930+77001", "0930+77001++++++2"), ordersKey2 + "/T2"},
		{"HL7 validation", edited(hl7Message, "|P|", "|V|"), hl7Key + "/V"},
		{"HL7 non-production", edited(hl7Message, "|P|", "|N^T|"), hl7Key + "/N"},
		{"HL7 null ID", edited(hl7Message, "M17", `""`), "hl7.missing_control_id"},
		{"HL7 empty components", edited(hl7Message, "LAB", "LAB^^", "HUB|", `HUB^""|""`, "M17", "M17^"), hl7Key},
		{"HL7 open frame", "\v" + hl7Message, "hl7.truncated"},
		{"HL7 cut batch that mentions its trailer", batch + hl7Message + "OBX|1|FTS|", "hl7.truncated"},
		{"HL7 other separators", caret, hl7Key},
		{"HL7 other separators in a frame", "\v" + edited(caret, "LAB", "LAB~1") + "\x1c\r", edited(hl7Key, "LAB", "LAB%5E1")},
		{"HL7 other separators, bundled", caret + caret, "hl7.multiple_messages"},
		{"VDA in UTF-8 blocks", umlaut, vda},
		{"VDA in UTF-8 blocks, bundled", umlaut + umlaut, "vda.multiple_transmissions"},
		{"VDA padded lines", vdaCallOff("    \n"), vda},
		{"VDA mixed line ends", strings.Replace(vdaCallOff("\n"), "\n", "\r\n", 1), vda},
		{"VDA number zero", edited(vdaCallOff(""), "00017", "00000"), "vda.missing_number"},
		{"IDoc EDI_DC40_U", edited(idocInXML, "EDI_DC40", "EDI_DC40_U"), idoc},
		{"IDoc in SOAP", `<s:Envelope xmlns:s="http://schemas.xmlsoap.org/soap/envelope/"><s:Header/><s:Body>` + idocInXML + `</s:Body></s:Envelope>`, idoc},
		{"IDoc without test flag", edited(idocInXML, "<MANDT>", "<TEST>/</TEST><MANDT>"), idoc},
		{"IDoc placeholder sender", edited(idocInXML, "SAPP01", "/", "ALPHA", "0000000000"), "idoc.missing_sender"},
		{"IDoc control record alone", flatIDoc("\n")[:525] + " ", "idoc.truncated"},
		{"TRADACOMS open END", strings.TrimSuffix(stxOrders, "'") + "\r\n", stx},
		{"TRADACOMS repeated terminator", stxOrders + "'", stx},
		{"TRADACOMS mailbox line", "HDR 1\n" + stxOrders, stx},
		{"TRADACOMS placeholder code", edited(stxOrders, "501", "0000000000000"), "tradacoms:ALPHA/HUB/17/ORDHDR"},
	}
}

func chain3(t testing.TB, o msgkey.Options, names ...string) msgkey.Chain {
	t.Helper()
	o.Version, o.KeyHeaders, o.JSONPointers, o.XMLPaths = msgkey.Version3, []string{"id"}, []string{"/id"}, []string{"/PO/@from", "/PO/No"}
	c, err := o.NewChain(names...)
	require.NoError(t, err)
	return c
}

func TestVersion3(t *testing.T) {
	t.Parallel()
	before, now := chain2(t, msgkey.Auto), chain3(t, msgkey.Options{}, msgkey.Auto)
	for _, c := range version3Cases() {
		require.Equal(t, c.want, resultOf(now, c.value), c.name)
		require.NotEqual(t, c.want, resultOf(before, c.value), c.name)
	}
}

func TestVersion3KeepsOtherKeys(t *testing.T) {
	t.Parallel()
	chain := chain3(t, msgkey.Options{}, msgkey.Auto)
	for _, c := range version2Cases() {
		if c.name != "FatturaPA lot" {
			require.Equal(t, c.want, resultOf(chain, c.value), c.name)
		}
	}
	chain = chain3(t, msgkey.Options{}, msgkey.Auto, msgkey.AS2)
	for _, c := range brokenCases() {
		require.Equal(t, c.want, resultOf(chain, c.value), c.name)
	}
}

func TestVersion3Options(t *testing.T) {
	t.Parallel()
	lenient := chain3(t, msgkey.Options{Lenient: true}, msgkey.Auto)
	require.Equal(t, hl7Key, resultOf(lenient, "\vFHS|^~\\&\rBHS|^~\\&\r"+hl7Message))
	lot := edited(fattura, fatturaBody, fatturaBody+edited(fatturaBody, "17", "18"))
	require.Equal(t, resultOf(chain2(t, msgkey.Auto), lot), resultOf(lenient, lot))

	branches := chain3(t, msgkey.Options{Sellers: []msgkey.Seller{msgkey.SellerID, msgkey.SellerEndpoint}}, msgkey.Auto)
	bill := billOf("380", `<b:EndpointID>5</b:EndpointID><a:PartyIdentification><b:ID>1</b:ID></a:PartyIdentification>`)
	require.Equal(t, "ubl:inv/id::1/17/2026-11-02", resultOf(branches, bill))
}

func TestInvoiceDate(t *testing.T) {
	t.Parallel()
	seller := partyOf("AccountingSupplierParty", "DE1")
	for _, value := range []string{
		ublOf("Invoice", seller), ublOf("SelfBilledInvoice", seller), ublOf("DebitNote", seller), ciiOf("380", "12"), fattura, ksefInvoice,
	} {
		day := resultOf(chain3(t, msgkey.Options{}, msgkey.Auto), value)
		for setting, date := range map[msgkey.InvoiceDate]string{msgkey.InvoiceDay: "2026-11-02", msgkey.InvoiceYear: "2026", msgkey.InvoiceNoDate: ""} {
			key := resultOf(chain3(t, msgkey.Options{InvoiceDate: setting}, msgkey.Auto), value)
			require.Equal(t, edited(day, "2026-11-02", date), key)
			require.True(t, msgkey.Extractable(key), key)
		}
		undated := edited(value, "2026-11-02", "", "20261102", "")
		require.Equal(t, edited(day, "2026-11-02", ""), resultOf(chain3(t, msgkey.Options{InvoiceDate: msgkey.InvoiceNoDate}, msgkey.Auto), undated))
	}
	order := ublOf("Order", partyOf("BuyerCustomerParty", "DE2"))
	require.Equal(t, "ubl:Order/vat:DE2/17/2026-11-02", resultOf(chain3(t, msgkey.Options{InvoiceDate: msgkey.InvoiceYear}, msgkey.Auto), order))
	_, err := msgkey.Options{InvoiceDate: "month"}.NewChain(msgkey.Auto)
	require.ErrorContains(t, err, "InvoiceDate")
}

func TestTablesReachContent(t *testing.T) {
	t.Parallel()
	chain := chain3(t, msgkey.Options{}, msgkey.Auto, msgkey.Content)
	for _, tag := range []string{"ISA", "UNA", "UNB", "UIB", "MSH", "FHS", "STX", "EDI_DC40"} {
		for _, separator := range []string{",", ";", "\t", "|", "\n"} {
			table := edited(tag+",Name,Balance\nISA,05,7\n2,Beta,6\n", ",", separator)
			require.Contains(t, resultOf(chain, table), "content:", "%q", table)
		}
	}
}

func TestDamagedHeadersAreNoTables(t *testing.T) {
	t.Parallel()
	chain := chain3(t, msgkey.Options{}, msgkey.Auto, msgkey.Content)
	require.Equal(t, "x12.isa_layout", resultOf(chain, edited(invoice, "ISA*00", "ISA*ABC")))
	require.Equal(t, "edifact.no_unb", resultOf(chain, edited(orders, "+", "|")))
	require.Equal(t, "edifact.bad_una", resultOf(chain, "UNA:+.?'"+orders))
}

// A truncated file must neither get the key of the whole one nor reach a later extractor.
func TestTruncatedFilesEndTheChain(t *testing.T) {
	t.Parallel()
	chain := chain3(t, msgkey.Options{}, msgkey.Auto, msgkey.Content)
	twelve := edited(stxOrders, "END=1", strings.Repeat("MHD=2+ORDERS:9'MTR=2'", 11)+"END=12")
	for _, c := range []struct {
		value       string
		first, last int // bytes that tell the format, and that may be missing
	}{
		{orders, 3, 2},
		{"UNA:+.? '" + orders, 3, 2},
		{invoice, 3, 2},
		{edited(invoice, "*", "|"), 3, 2},
		{twelve, 4, 1},
		{"\v" + hl7Message + "\x1c\r", 5, 1},
		{"FHS|^~\\&\rBHS|^~\\&\r" + hl7Message + "BTS|1\rFTS|1\r", 5, 3},
	} {
		require.NotContains(t, msgkey.Codes(), msgkey.Code(resultOf(chain, c.value)))
		for n := c.first; n < len(c.value)-c.last; n++ {
			require.Contains(t, msgkey.Codes(), msgkey.Code(resultOf(chain, c.value[:n])), "%q", c.value[:n])
		}
	}
}

func TestWideSchemaIDDoesNotMatter(t *testing.T) {
	t.Parallel()
	chain := chain3(t, msgkey.Options{}, msgkey.Auto)
	for id := uint64(1); id < 1<<16; id += 1 + id>>9 {
		wide := string(binary.BigEndian.AppendUint64([]byte{0}, id))
		for _, frame := range []string{wide, wide[4:]} {
			require.Equal(t, "json:7", resultOf(chain, frame+`{"id":7}`), id)
			require.Equal(t, "payload.avro", resultOf(chain, frame+"\x02a"), id)
		}
	}
}

func TestLongKeysKeepTheirNumber(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("^2.16.840", 12)
	value := &msgkey.Message{Value: []byte(edited(hl7Message, "LAB", "LAB"+long, "HUB", "HUB"+long))}
	before, _ := chain2(t, msgkey.Auto).Extract(value)
	found, _ := chain3(t, msgkey.Options{}, msgkey.Auto).Extract(value)
	require.Equal(t, before.FullKey(), found.FullKey())
	require.NotContains(t, before.Key, "M17")
	for _, key := range []string{found.Key, found.KeyWithDate()} {
		require.Regexp(t, `^hl7:LAB[^/]+/HUB[^/]+/ORU:R01/M17/~[0-9a-f]{64}$`, key)
		explicit, _ := msgkey.Version3.Explicit([]byte(key))
		require.Equal(t, key, explicit)
	}
	require.NotEqual(t, found.Key, found.KeyWithDate())

	filler := strings.Repeat("x", msgkey.MaxKey)
	for _, full := range []string{"hdr:" + filler, "edifact:A/B/7/" + filler, "hl7:A/B/C/" + filler} {
		require.Equal(t, msgkey.Version2.Shorten(full), msgkey.Version3.Shorten(full))
	}
	for n := range 120 {
		key := msgkey.Version3.Shorten(fmt.Sprintf("json:%s/%s/7%s", strings.Repeat("%20", 70), filler, filler[:n]))
		require.True(t, msgkey.Canonical([]byte(key)), key)
	}
}

// FuzzVersion3 runs every reader. Each key must be accepted back as an explicit key.
func FuzzVersion3(f *testing.F) {
	for _, c := range slices.Concat(version2Cases(), version3Cases(), documentKeyCases()) {
		f.Add([]byte(c.value), false)
	}
	f.Add([]byte("\x00\x00\x00\x00\x00\x00\x00\x00\x05"+`{"id":1}`), true)
	chains := map[bool]msgkey.Chain{
		false: chain3(f, msgkey.Options{}, msgkey.Names()...),
		true:  chain3(f, msgkey.Options{Lenient: true, InvoiceDate: msgkey.InvoiceYear, EDIFACTMessages: true}, msgkey.Names()...),
	}
	f.Fuzz(func(t *testing.T, value []byte, lenient bool) {
		for _, a := range chains[lenient].Attempts(message(value, nil)) {
			if a.Code != "" {
				require.Contains(t, msgkey.Codes(), a.Code)
				continue
			}
			for _, key := range []string{a.Found.Key, a.Found.KeyWithDate()} {
				explicit, _ := msgkey.Version3.Explicit([]byte(key))
				require.Equal(t, key, explicit)
				require.True(t, msgkey.Extractable(key), key)
			}
		}
	})
}
