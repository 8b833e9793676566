package diff

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/dev/testwrap"
)

func TestDocumentsAreComparedAndNotTheirWrappers(t *testing.T) {
	t.Parallel()
	invoice := testwrap.Invoice(1, oldIBAN)
	forged := testwrap.Invoice(1, newIBAN)
	mail := testwrap.Mail(1, "Attached.", invoice)
	bothForms := testwrap.ZIP(1, invoice, testwrap.FacturX(1, invoice))

	for _, c := range []struct{ name, original, resent, bank, summary string }{
		{"zipped", invoice, testwrap.ZIP(1, invoice), client.BankUnchanged, "^No field has changed"},
		{"in AS4", invoice, testwrap.AS4(1, invoice), client.BankUnchanged, "^No field has changed"},
		{"mailed again", mail, testwrap.Mail(2, "Attached.", invoice), client.BankUnchanged, "^No field has changed"},
		{"reordered", testwrap.ZIP(1, "a", "b"), testwrap.ZIP(2, "b", "a"), client.BankUnchanged, "^No field has changed"},
		{"the same scan", "\x01\x02", testwrap.ZIP(1, "\x01\x02"), client.BankUnchanged, "only in their containers"},
		{"mailed", invoice, mail, client.BankUnchecked, "^added Mail text Attached.$"},
		{"the text repeats the account", mail, testwrap.Mail(2, "Our account: "+oldIBAN, invoice), client.BankUnchecked, "^Mail text"},
		{"another scan", testwrap.ZIP(1, invoice, "\x01"), testwrap.ZIP(1, invoice, "\x02"), client.BankUnchecked, "^Attachment"},
		{"forged in a mail", mail, testwrap.Mail(2, "Attached.", forged), client.BankChanged, oldIBAN + " → " + newIBAN + "$"},
		{"forged deep inside", invoice, testwrap.AS4(1, testwrap.ZIP(1, testwrap.FacturX(1, forged))), client.BankChanged, newIBAN + "$"},
		{"forged in the text", mail, testwrap.Mail(2, "Pay to "+newIBAN, invoice), client.BankChanged, newIBAN},
		{"in national groups", mail, testwrap.Mail(2, "IT60 X 05428 11101 000000123456", invoice), client.BankChanged, "IT60X05428"},
		{"forged in the XML", bothForms, testwrap.ZIP(2, testwrap.FacturX(2, invoice), forged), client.BankChanged, newIBAN + "$"},
		{"forged in the PDF", bothForms, testwrap.ZIP(2, testwrap.FacturX(2, forged), invoice), client.BankChanged, newIBAN + "$"},
		{"forged in an added PDF", invoice, testwrap.ZIP(2, testwrap.FacturX(2, forged), invoice), client.BankChanged, newIBAN},
	} {
		r := comparePayloads([]byte(c.original), []byte(c.resent))
		require.Equal(t, c.bank, r.Bank, c.name)
		require.Regexp(t, c.summary, r.Summary(), c.name)
	}
}
