package testwrap

import (
	"fmt"
	"strings"
)

// InvoiceOf is Invoice from the seller with a VAT ID.
func InvoiceOf(seller string, number int, account string) string {
	return strings.Replace(Invoice(number, account), "DE111111125", seller, 1)
}

// The sellers of ItalianInvoice and PolishInvoice.
const (
	ItalianSeller = "IT09990001230"
	PolishSeller  = "PL9990001230"
)

// ItalianInvoice is InvoiceOf in FatturaPA.
func ItalianInvoice(number int, account string) string {
	return fmt.Sprintf(`<FatturaElettronica><FatturaElettronicaHeader><CedentePrestatore><DatiAnagrafici>
<IdFiscaleIVA><IdPaese>IT</IdPaese><IdCodice>%s</IdCodice></IdFiscaleIVA>
</DatiAnagrafici></CedentePrestatore></FatturaElettronicaHeader>
<FatturaElettronicaBody><DatiGenerali><DatiGeneraliDocumento>
<TipoDocumento>TD01</TipoDocumento><Data>2026-11-02</Data><Numero>R%d</Numero>
</DatiGeneraliDocumento></DatiGenerali>
<DatiPagamento><DettaglioPagamento><IBAN>%s</IBAN></DettaglioPagamento></DatiPagamento>
</FatturaElettronicaBody></FatturaElettronica>`, ItalianSeller[len("IT"):], number, account)
}

// PolishInvoice is InvoiceOf in the format of KSeF.
func PolishInvoice(number int, account string) string {
	return fmt.Sprintf(`<Faktura xmlns="http://crd.gov.pl/wzor/2025/06/25/13775/">
<Podmiot1><DaneIdentyfikacyjne><NIP>%s</NIP></DaneIdentyfikacyjne></Podmiot1>
<Fa><P_1>2026-11-02</P_1><P_2>R%d</P_2><RodzajFaktury>VAT</RodzajFaktury>
<Platnosc><RachunekBankowy><NrRB>%s</NrRB></RachunekBankowy></Platnosc></Fa></Faktura>`, PolishSeller[len("PL"):], number, account)
}

// MailOfParts takes parts with their own header fields.
func MailOfParts(n int, parts ...string) string {
	return "From: Billing <billing@seller.example>\r\n" + multipart("mixed", n, parts)
}
