package msgkey_test

import (
	"fmt"
	"strings"
	"unicode/utf16"
)

const (
	hl7Message  = "MSH|^~\\&|LAB|NORTH|HUB||202611020930||ORU^R01^ORU_R01|M17|P|2.5\rPID|1||7\r"
	stxOrders   = "STX=ANA:1+501:ALPHA+:HUB+261102:093000+17+SECRET+ORDHDR'MHD=1+ORDHDR:9'MTR=2'END=1'"
	idocInXML   = `<ORDERS05><IDOC><EDI_DC40><MANDT>100</MANDT><DOCNUM>17</DOCNUM><MESTYP>ORDERS</MESTYP><SNDPOR>SAPP01</SNDPOR><SNDPRN>ALPHA</SNDPRN><RCVPRN>HUB</RCVPRN></EDI_DC40></IDOC></ORDERS05>`
	ksefInvoice = `<Faktura xmlns="http://crd.gov.pl/wzor/2023/06/29/12648/"><Podmiot1><DaneIdentyfikacyjne><NIP>123</NIP></DaneIdentyfikacyjne></Podmiot1><Fa><P_1>2026-11-02</P_1><P_2>F/1</P_2><RodzajFaktury>VAT</RodzajFaktury></Fa></Faktura>`
	fatturaBody = `<FatturaElettronicaBody><DatiGenerali><DatiGeneraliDocumento><TipoDocumento>TD01</TipoDocumento><Data>2026-11-02</Data><Numero>17</Numero></DatiGeneraliDocumento></DatiGenerali></FatturaElettronicaBody>`
	fattura     = `<p:FatturaElettronica xmlns:p="urn:p"><FatturaElettronicaHeader><CedentePrestatore><DatiAnagrafici><IdFiscaleIVA><IdPaese>IT</IdPaese><IdCodice>123</IdCodice></IdFiscaleIVA></DatiAnagrafici></CedentePrestatore>` +
		`<CessionarioCommittente><DatiAnagrafici><CodiceFiscale>456</CodiceFiscale></DatiAnagrafici></CessionarioCommittente></FatturaElettronicaHeader>` + fatturaBody + `</p:FatturaElettronica>`
	customXML = `<x:PO xmlns:x="urn:x" from="ALPHA"><No> 17 </No></x:PO>`
)

func vdaCallOff(lineEnd string) string {
	return fmt.Sprintf("%-128s%s%-128s%s%-128s", "51102ALPHA    HUB      0001600017261102", lineEnd, "51201", lineEnd, "51902")
}

func flatIDoc(lineEnd string) string {
	return fmt.Sprintf("%-99s%-49s%-14s%-115s%-247s%s%-1063s", "EDI_DC40  1000000000000000017", "ORDERS", "SAPP01", "ALPHA", "HUB", lineEnd, "E2EDK01005")
}

// ublOf returns a UBL document with the number 17 and a date, followed by body.
func ublOf(root, body string) string {
	return fmt.Sprintf(`<%[1]s xmlns="%[2]s%[1]s-2" xmlns:a="%[2]sCommonAggregateComponents-2" xmlns:b="%[2]sCommonBasicComponents-2">`+
		`<b:ID>17</b:ID><b:IssueDate>2026-11-02</b:IssueDate>%[3]s</%[1]s>`, root, "urn:oasis:names:specification:ubl:schema:xsd:", body)
}

func ciiOf(typeCode, taxNumber string) string {
	return fmt.Sprintf(`<r:CrossIndustryInvoice xmlns:r="%[1]sCrossIndustryInvoice:100" xmlns="%[1]sReusableAggregateBusinessInformationEntity:100" xmlns:u="%[1]sUnqualifiedDataType:100">`+
		`<r:ExchangedDocument><ID>17</ID><TypeCode>%[2]s</TypeCode><IssueDateTime><u:DateTimeString format="102">20261102</u:DateTimeString></IssueDateTime></r:ExchangedDocument>`+
		`<r:SupplyChainTradeTransaction><ApplicableHeaderTradeAgreement><SellerTradeParty><Name>A</Name><SpecifiedTaxRegistration><ID schemeID="FC">%[3]s</ID></SpecifiedTaxRegistration></SellerTradeParty>`+
		`<BuyerTradeParty><Name>B</Name></BuyerTradeParty></ApplicableHeaderTradeAgreement></r:SupplyChainTradeTransaction></r:CrossIndustryInvoice>`,
		"urn:un:unece:uncefact:data:standard:", typeCode, taxNumber)
}

func partyOf(role, vat string) string {
	return fmt.Sprintf(`<a:%[1]s><a:Party><b:EndpointID>5</b:EndpointID><a:PartyTaxScheme><b:CompanyID>%[2]s</b:CompanyID>`+
		`<a:TaxScheme><b:ID>VAT</b:ID></a:TaxScheme></a:PartyTaxScheme></a:Party></a:%[1]s>`, role, vat)
}

func edited(text string, pairs ...string) string { return strings.NewReplacer(pairs...).Replace(text) }

func inUTF16(text string) string {
	b := []byte{0xFF, 0xFE}
	for _, unit := range utf16.Encode([]rune(text)) {
		b = append(b, byte(unit&0xFF), byte(unit>>8))
	}
	return string(b)
}
