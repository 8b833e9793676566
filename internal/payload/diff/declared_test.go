package diff

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/doctype"
	"dedupledger/internal/setting/yamlfile"
)

func TestDeclaredAccountsComeFirst(t *testing.T) {
	t.Parallel()
	var f yamlfile.File
	types, problems := doctype.Compile(doctype.Parse(&f, f.Top([]byte(`
- {name: a, root: Bill, class: once, accounts: [/Bill/To, /*/Also/@to]}
- {name: b, members: amount, class: once, accounts: /to/*/no}`))))
	require.Empty(t, problems)

	for _, original := range []string{
		`<Bill><Amount>119</Amount><To><No>4001</No></To></Bill>`,
		`<?xml version="1.0" encoding="ISO-8859-2"?><Bill><Amount>119</Amount><Also to="4001"/></Bill>`,
		`{"amount": 119, "to": [{"no": 1}, {"no": 4001}]}`,
		`<Invoice xmlns="http://www.ebinterface.at/schema/6p1/"><Amount>119</Amount>` +
			`<PaymentMethod><SEPADirectDebit><CreditorID>4001</CreditorID></SEPADirectDebit></PaymentMethod></Invoice>`,
	} {
		compare := func(changes ...string) Result {
			resent := Avro(nil).Open([]byte(strings.NewReplacer(changes...).Replace(original)))
			resent.Types = doctype.NewCatalog(types)
			return Compare(Avro(nil).Open([]byte(original)), resent)
		}
		require.Equal(t, client.BankUnchanged, compare("119", "120").Bank, original)

		r := compare("119", "120", "4001", "7002")
		require.Equal(t, client.BankChanged, r.Bank, original)
		require.Equal(t, "7002", r.Changes[0].New)
	}
}
