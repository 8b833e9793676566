package diff

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEveryPayeeFieldIsMarked(t *testing.T) {
	t.Parallel()
	inX12 := func(segments string) string { return edited(x12, "REF*IA*V1~", segments) }
	flatIDoc := func(segment, data string) string { return fmt.Sprintf("EDI_DC40\n%-63s%s\n", segment, data) }
	unbroken := func(segment string) string { return fmt.Sprintf("%-524s%-1063s%-63s#", "EDI_DC40", "E2EDK01", segment) }
	marked := func(template string) bool {
		changes := listed(edited(template, "#", "11112222"), edited(template, "#", "99998888"))
		require.Len(t, changes, 1, template)
		return strings.HasPrefix(changes[0], "Bank account changed")
	}
	for _, template := range []string{
		`<Invoice><PaymentMeans><CreditAccount><AccountID>#</AccountID></CreditAccount></PaymentMeans></Invoice>`,
		`<Invoice><PayeeParty><PartyName><Name>#</Name></PartyName></PayeeParty></Invoice>`,
		`<Invoice><Note>Please pay to our new account no. #.</Note></Invoice>`,
		`<CrossIndustryInvoice><PayeeTradeParty><Name>#</Name></PayeeTradeParty></CrossIndustryInvoice>`,
		`<Document><Cdtr><Nm>#</Nm></Cdtr></Document>`, `<Document><IntrmyAgt1Acct><Id>#</Id></IntrmyAgt1Acct></Document>`,
		`<FatturaElettronica><Beneficiario>#</Beneficiario></FatturaElettronica>`, `<FatturaElettronica><CFQuietanzante>#</CFQuietanzante></FatturaElettronica>`,
		`<Faktura><Podmiot3><Nazwa>#</Nazwa><Rola>1</Rola></Podmiot3></Faktura>`,
		`<cXML><Contact role="remitTo"><Street>#</Street></Contact></cXML>`,
		`<IDOC><E1EDKA1><PARVW>BK</PARVW><NAME1>#</NAME1></E1EDKA1></IDOC>`,
		`<IDOC><E1IDKA1><PARVW>BE</PARVW><NAME1>#</NAME1></E1IDKA1></IDOC>`,
		flatIDoc("E2EDK28", "DE 50010060 #"), flatIDoc("E2IDB02002", "BB #"), flatIDoc("E2EDKA1003", "BK #"), unbroken("E2EDK28"),
		`<Finvoice><SellerAccountID>#</SellerAccountID></Finvoice>`, `<Finvoice><EpiAccountID>#</EpiAccountID></Finvoice>`,
		`<Note>Pay to A/C #</Note>`, `<Note>Kto. #</Note>`, `<Note>Rekeningnummer #</Note>`, `<Note>ABA #</Note>`, `<Note>Remit to PO Box #</Note>`,
		`{"acct_no":"#"}`, `{"accountNr":"#"}`, `{"aba":"#"}`, "UNB+A'NAD+BK+#'", "UNB+A'NAD+I1+#'",
		`{"remit_to":{"street":"#"}}`, `{"payeeName":"#"}`, `{"bankgiro":"#"}`, `{"payment":{"account":"#"}}`, `<PaymentInfo><Account>#</Account></PaymentInfo>`,
		"UNB+A'RFF+ADE:#'",
		"UNB+A'NAD+PE+++#'", "UNB+A'NAD+RE+++A+#'", "UNB+A'NAD+BE+#'", "UNB+A'FTX+PMT+++Konto #'",
		inX12("N1*RI*A~N3*PO BOX #~"), inX12("N1*RE*A~N3*B~N4*C*TX*#~"), inX12("N1*PE*#~"), inX12("NM1*87*2~N3*#~"),
	} {
		require.True(t, marked(template), template)
	}
	for _, template := range []string{
		`<Invoice><PaymentMeans><PaymentID>#</PaymentID></PaymentMeans></Invoice>`, `<Invoice><Note>Order #</Note></Invoice>`,
		`<Document><CdtrRefInf><Ref>#</Ref></CdtrRefInf></Document>`, `<Faktura><Podmiot3><Nazwa>#</Nazwa><Rola>2</Rola></Podmiot3></Faktura>`,
		`<cXML><Contact role="shipTo"><Street>#</Street></Contact></cXML>`, `{"payTotal":#}`, `{"line":{"account":"#"}}`,
		flatIDoc("E2EDKA1003", "WE #"), flatIDoc("E2EDP01011", "#"), unbroken("E2EDP01"), `<Note>Alibaba #</Note>`, `{"accountNote":"#"}`,
		"UNB+A'NAD+DP+++#'", inX12("N1*RI*A~N3*B~N1*ST*C~N3*#~"), inX12("N1*RI*A~N3*B~ITD*#~"),
	} {
		require.False(t, marked(template), template)
	}
	require.Equal(t, []string{"iban " + oldIBAN + " → DE89 3704 0044 0532 0130 00"}, listed(`{"iban":"`+oldIBAN+`"}`, `{"iban":"DE89 3704 0044 0532 0130 00"}`))
	require.NotContains(t, strings.Join(listed(inX12("MSG*ACCT 49999001~"), inX12("MTX**ACCT 49999001~")), ""), "Bank")
	require.Contains(t, listed("UNB+A'NAD+PE+1'FII+RB+1'", "UNB+A'NAD+PE+2'FII+RB+2'")[0], "Account number")
	require.NotContains(t, strings.Join(listed(inX12("N1*RI*A~N3*B~N1*ST*C~N3*D~"), inX12("N1*ST*C~N3*D~N1*RI*A~N3*B~")), ""), "Bank")
	require.Contains(t, listed(inX12("N1*RI*A~N3*B~N1*ST*C~N3*D~"), inX12("N1*ST*C~N3*B~N1*RI*A~N3*D~"))[0], "Bank")
}
