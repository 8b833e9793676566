package diff

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

func TestUnchangedMeansThatTheAccountsWereRead(t *testing.T) {
	t.Parallel()
	payment := edited(x12, "REF*IA*V1~", "BPR*C*100*C*ACH*CTX*01*1*DA*2***01*3*DA*#~")
	bank := func(a, b string) string { return Compare(Avro(nil).Open([]byte(a)), Avro(nil).Open([]byte(b))).Bank }
	for template, want := range map[string]string{
		payment:                   client.BankChanged,
		"MAILBOX 7\r\n" + payment: client.BankUnchecked,
		"1\n2\n3\n4\n" + payment:  client.BankUnchecked,
		"payee,account,amount,currency\nAcme Industries,#,5,EUR\n": client.BankUnchecked,
		"STX=ANA:1+A+B'PAY=#'END=1'":                               client.BankUnchecked,
		`{"to":"#"}`:                                               client.BankUnchecked,
		`{"bankAccount":"#"`:                                       client.BankUnchecked,
		`<Invoice><Til>#</Til></Invoice>`:                          client.BankUnchecked,
		`{"bankAccount":"7","amount":#}`:                           client.BankUnchanged,
		"UNB+A'QTY+21:#'":                                          client.BankUnchanged,
		"EDI_DC40\nE2EDP01 #\n":                                    client.BankUnchanged,
		`<Order xmlns="urn:oasis:names:specification:ubl:schema:xsd:Order-2"><ID>#</ID></Order>`: client.BankUnchanged,
	} {
		original := edited(template, "#", "11112222")
		require.Equal(t, want, bank(original, edited(template, "#", "99998888")), template)
		require.Equal(t, client.BankUnchanged, bank(original, " "+original), template)
	}
}
