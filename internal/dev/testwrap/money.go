package testwrap

import (
	"fmt"
	"strings"
)

// Pain is a pain.001 whose message, batch and payment IDs come from run.
func Pain(run int, account string) string {
	return fmt.Sprintf(`<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pain.001.001.03"><CstmrCdtTrfInitn>
<GrpHdr><MsgId>RUN-%d</MsgId><CreDtTm>2026-11-02T09:00:00</CreDtTm><InitgPty><Nm>TARN</Nm></InitgPty></GrpHdr>
<PmtInf><PmtInfId>RUN-%[1]d/0</PmtInfId><CdtTrfTxInf><PmtId><InstrId>I%[1]d</InstrId><EndToEndId>E%[1]d</EndToEndId></PmtId>
<CdtrAcct><Id><IBAN>%s</IBAN></Id></CdtrAcct></CdtTrfTxInf></PmtInf></CstmrCdtTrfInitn></Document>`, run, account)
}

// NACHA is a payroll that was created at minute n, for a day in November.
func NACHA(n, day int) string {
	var file []byte
	for _, record := range []string{
		"101 1234567801555000123" + timeOf(n).Format("0601021504") + "A094101BANK",
		fmt.Sprintf("5220%-36s1555000123PPD%-16s2611%02d   1123456780000001", "TARN", "PAYROLL", day),
		fmt.Sprintf("622123456780%-17s0000011900%-39s0123456780000001", "41001", "STAFF 1"),
		fmt.Sprintf("82200000010012345678%024d1555000123%40s", 11900, "123456780000001"),
		fmt.Sprintf("9000001000001000000010012345678%024d", 11900),
	} {
		file = fmt.Appendf(file, "%-94s\n", record)
	}
	return string(file) + strings.Repeat(strings.Repeat("9", 94)+"\n", 5)
}

// IDocInvoice is invoice 9001 as an XML IDoc.
func IDocInvoice(docnum, account string) string {
	return fmt.Sprintf(`<INVOIC02><IDOC><EDI_DC40 SEGMENT="1"><DOCNUM>%s</DOCNUM><MESTYP>INVOIC</MESTYP><SNDPRN>TARN</SNDPRN></EDI_DC40>
<E1EDK01><BELNR>9001</BELNR></E1EDK01><E1EDK28><IBAN>%s</IBAN></E1EDK28></IDOC></INVOIC02>`, docnum, account)
}

// Lot is a FatturaPA with one invoice for each number.
func Lot(numbers ...int) string {
	const body = `<FatturaElettronicaBody><DatiGenerali><DatiGeneraliDocumento><TipoDocumento>TD01</TipoDocumento>
<Data>2026-11-02</Data><Numero>%d</Numero></DatiGeneraliDocumento></DatiGenerali></FatturaElettronicaBody>` + "\n"
	text := []byte(`<p:FatturaElettronica xmlns:p="http://ivaservizi.agenziaentrate.gov.it/docs/xsd/fatture/v1.2">
<FatturaElettronicaHeader><CedentePrestatore><DatiAnagrafici><IdFiscaleIVA><IdPaese>IT</IdPaese><IdCodice>05550001230</IdCodice>
</IdFiscaleIVA></DatiAnagrafici></CedentePrestatore></FatturaElettronicaHeader>`)
	for _, number := range numbers {
		text = fmt.Appendf(text, body, number)
	}
	return string(text) + "</p:FatturaElettronica>"
}
