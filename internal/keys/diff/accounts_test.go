package diff

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/dev/testwrap"
)

func accountsOfText(text string) string { return AccountsHash([]byte(text), nil) }

func TestAHashOfAccountsAgreesWithAComparison(t *testing.T) {
	t.Parallel()
	const (
		invoice = "UNB+A'UNH+1+INVOIC'NAD+SU+1'FII+RB+11112222'NAD+BY+2'MOA+86:5'"
		order   = "UNB+A'UNH+1+ORDERS'BGM+220+1+9'NAD+BY+2'FII+OR+11112222'"
		iban    = "DE73999999990000001234"
		other   = "DE24999999990000009876"
		ubl     = `<Invoice xmlns="urn:oasis:names:specification:ubl"><Note>thanks</Note><PayeeFinancialAccount><ID>` + iban + `</ID></PayeeFinancialAccount></Invoice>`
		cii     = `<CrossIndustryInvoice xmlns="urn:un:unece:uncefact"><IBANID>` + iban + `</IBANID></CrossIndustryInvoice>`
		pays    = `[{"iban":"1","amount":5},{"iban":"2","amount":9}]`
	)
	attached := edited(ubl, "thanks", strings.Repeat("QUJD", 200))
	idoc := fmt.Sprintf("EDI_DC40\n%-63s11112222\nE2EDP01 5\n", "E2EDK28")
	for name, c := range map[string]struct{ original, resent, want string }{
		"amount":            {invoice, edited(invoice, "86:5", "86:6"), client.BankUnchanged},
		"account":           {invoice, edited(invoice, "2222", "3333"), client.BankChanged},
		"no account":        {invoice, edited(invoice, "FII+RB+11112222'", ""), client.BankChanged},
		"added payee":       {invoice, edited(invoice, "MOA", "NAD+PE+9'MOA"), client.BankChanged},
		"another party's":   {invoice, edited(invoice, "FII+RB+11112222'", "") + "FII+RB+11112222'", client.BankChanged},
		"order change":      {order, "UNB+A'UNH+1+ORDCHG'BGM+230+1+4'", client.BankUnchanged},
		"X12 remit-to":      {x12, edited(x12, "REF*IA*V1~", "N1*RI*A~N3*PO BOX 1~"), client.BankChanged},
		"X12 reference":     {x12, edited(x12, "V1", "V2"), client.BankUnchanged},
		"IDoc account":      {idoc, edited(idoc, "2222", "3333"), client.BankChanged},
		"IDoc line":         {idoc, edited(idoc, " 5", " 6"), client.BankUnchanged},
		"spaces":            {ubl, edited(ubl, iban, "DE73 9999 9999 0000 0012 34"), client.BankUnchanged},
		"note":              {ubl, edited(ubl, "thanks", "reminder"), client.BankUnchanged},
		"account in a note": {ubl, edited(ubl, "thanks", "A/C 99998888"), client.BankChanged},
		"new attachment":    {ubl, attached, client.BankUnchecked},
		"same attachment":   {attached, edited(attached, "<Note>", "<Due>1</Due><Note>"), client.BankUnchanged},
		"other syntax":      {ubl, cii, client.BankUnchecked},
		"syntax and IBAN":   {ubl, edited(cii, iban, other), client.BankChanged},
		"zipped":            {ubl, testwrap.ZIP(1, ubl), client.BankUnchanged},
		"mail text":         {testwrap.Mail(1, "Hello", ubl), testwrap.Mail(2, "Pay elsewhere", ubl), client.BankUnchecked},
		"swapped":           {pays, edited(pays, `"1"`, `"2"`, `"2"`, `"1"`), client.BankChanged},
		"unknown format":    {"to,amount\n1,5\n", "to,amount\n2,5\n", client.BankUnchecked},
		"binary copy":       {invoice, "\x00\x01", client.BankUnchecked},
	} {
		stored := accountsOfText(c.original)
		require.Regexp(t, `^[a-z0-9.]{0,80}$`, stored, name)
		require.Equal(t, c.want, opened([]byte(c.resent)).CheckAccounts(stored), name)
		require.Equal(t, c.want, comparePayloads([]byte(c.original), []byte(c.resent)).Bank, name)
	}

	require.Empty(t, AccountsHash(nil, nil), "a file that could not be read")

	later := "2" + strings.TrimPrefix(accountsOfText(invoice), accountsVersion)
	require.Equal(t, client.BankUnchecked, opened([]byte(invoice)).CheckAccounts(later))
}

func TestAnEqualFileHasUnchangedAccountsWhateverItsFormat(t *testing.T) {
	t.Parallel()
	for _, file := range []string{"item;stock\n4711;12\n", "\x89PNG\x00\x01"} {
		for resent, want := range map[string]string{
			testwrap.ZIP(1, file):                    client.BankUnchanged,
			testwrap.Gzip(1, file):                   client.BankUnchanged,
			file + "3":                               client.BankUnchecked,
			testwrap.Mail(1, "Pay elsewhere.", file): client.BankUnchecked,
			testwrap.Invoice(1, oldIBAN):             client.BankUnchecked,
		} {
			require.Equal(t, want, opened([]byte(resent)).CheckAccounts(accountsOfText(file)), resent)
		}
	}
}

// Ledgers hold these hashes. If one changes, raise accountsVersion.
func TestHashesOfAccountsStayTheSame(t *testing.T) {
	t.Parallel()
	require.Equal(t, "1.njin.quor5evohrxlelughp7w2cgjve.. 1.x65s.h3py2pldsib4oi22yyp2ej5jwp.ocyovwqq.", strings.Join([]string{
		accountsOfText("UNB+A'UNH+1+INVOIC'NAD+SU+1'FII+RB+11112222'"),
		accountsOfText("<Invoice><PayeeFinancialAccount><ID>DE73999999990000001234</ID></PayeeFinancialAccount></Invoice>"),
	}, " "))
}

func TestLineItemsAddNothingToAHashOfAccounts(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	for header, segments := range map[string][]string{
		"UNA:+.? 'UNB+A'UNH+1+INVOIC'": {
			"LIN+1++4012345:EN'", "\r\nQTY+47:5'", "RFF+ADE:7'", "NAD+SU+1'", "FII+RB+1:O?'", "IMD+F++:::Konto 123456'", "IMD+it?'",
			"IMD+Konto?+123456'", "PIA+1+" + oldIBAN + "'", "UNS+S'", "SEQ++1'", "'",
		},
		strings.Split(x12, "REF*IA")[0]: {"IT1*1*5*EA~", "PID*F****ACCT 123456~", "\nPID*F****bolt~", "N1*RI*A~N3*B~", "REF*PY*1~", "TDS*5~"},
	} {
		for range 500 {
			parts := []string{header}
			for range 8 {
				parts = append(parts, segments[random.IntN(len(segments))])
			}
			text := strings.Join(parts, "")
			require.Equal(t, client.BankUnchanged, opened([]byte(text)).CheckAccounts(accountsOfText(text)), text)
		}
	}
}
