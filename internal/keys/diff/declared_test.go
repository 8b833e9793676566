package diff

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/base/setting/yamlfile"
	"dedupledger/internal/dev/testwrap"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/doctype"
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
			resent := Open(container.NewReader(0, doctype.NewCatalog(types)), []byte(strings.NewReplacer(changes...).Replace(original)))
			return Compare(opened([]byte(original)), resent)
		}
		require.Equal(t, client.BankUnchanged, compare("119", "120").Bank, original)

		r := compare("119", "120", "4001", "7002")
		require.Equal(t, client.BankChanged, r.Bank, original)
		require.Equal(t, "7002", r.Changes[0].New)
	}
}

// Without its type, the larger file of this package counts as the main one.
func TestACopyIsReadAsItsImportedOriginalWas(t *testing.T) {
	var f yamlfile.File
	declared := f.Top([]byte(`[{name: bill, root: Bill, class: money, number: /Bill/No, accounts: /Bill/To}]`))
	types, problems := doctype.Compile(doctype.Parse(&f, declared))
	require.Empty(t, problems)
	reader := container.NewReader(0, doctype.NewCatalog(types))
	zipped := func(n int, account string) []byte {
		return []byte(testwrap.ZIP(n, "<Bill><No>1</No><To>"+account+"</To></Bill>", "<Hours>"+strings.Repeat("<H>8</H>", 99)+"</Hours>"))
	}

	stored := AccountsHash(zipped(1, "111"), reader.Types())
	require.Equal(t, AccountsHash(zipped(1, "111"), nil), stored)
	require.Equal(t, client.BankUnchanged, Open(reader, zipped(2, "111")).CheckAccounts(stored))
	require.Equal(t, client.BankUnchecked, Open(reader, zipped(2, "222")).CheckAccounts(stored))
}
