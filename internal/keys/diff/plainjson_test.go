package diff

import (
	"encoding/base64"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/base/setting/yamlfile"
	"dedupledger/internal/dev/testwrap"
	"dedupledger/internal/keys/container"
	"dedupledger/internal/keys/doctype"
)

func TestOnlyPlainJSONNeedsNoCheckOfItsAccount(t *testing.T) {
	t.Parallel()
	var f yamlfile.File
	types, problems := doctype.Compile(doctype.Parse(&f, f.Top([]byte(`[{name: bill, members: billNo, class: once}]`))))
	require.Empty(t, problems)
	reader := container.NewReader(0, doctype.NewCatalog(types))
	embedded := func(n string) string {
		return `{"pdf":"` + base64.StdEncoding.EncodeToString([]byte(strings.Repeat("%PDF-"+n, 200))) + `"}`
	}
	filled := func(template string) func(string) string {
		return func(n string) string { return strings.ReplaceAll(template, "#", n) }
	}

	const noStatement = ""
	for name, tc := range map[string]struct {
		payload            func(n string) string
		compared, withNone string // withNone is without the original
	}{
		"an order":         {filled(`{"order":1,"total":#}`), client.BankUnchanged, noStatement},
		"an array":         {filled(` [{"total":#}]`), client.BankUnchanged, noStatement},
		"another total":    {filled(`{"iban":"7","total":#}`), client.BankUnchanged, client.BankUnchecked},
		"an account field": {filled(`{"payee":{"no":#}}`), client.BankChanged, client.BankUnchecked},
		"an account text":  {filled(`{"note":"pay to account #"}`), client.BankChanged, client.BankUnchecked},
		"a declared type":  {filled(`{"billNo":1,"total":#}`), client.BankUnchecked, client.BankUnchecked},
		"malformed":        {filled(`{"total":#`), client.BankUnchecked, client.BankUnchecked},
		"XML":              {filled(`<Order><Total>#</Total></Order>`), client.BankUnchecked, client.BankUnchecked},
		"CSV":              {filled("order,total\n1,#\n"), client.BankUnchecked, client.BankUnchecked},
		"an embedded file": {embedded, client.BankUnchecked, client.BankUnchecked},
		"a mail's text":    {func(n string) string { return testwrap.Mail(1, "See "+n, `{"order":1}`) }, client.BankUnchecked, client.BankUnchecked},
	} {
		original := []byte(tc.payload("11112222"))
		resent := Open(reader, []byte(tc.payload("99998888")))

		r := Compare(Open(reader, original), resent)
		require.Equal(t, tc.compared, r.Bank, name)
		require.Equal(t, tc.withNone, resent.CheckAccounts(""), name)
		if tc.withNone == noStatement {
			require.NotContains(t, r.Summary()+strings.Join(r.Notes, " "), "account", name)
			require.Empty(t, resent.CheckAccounts(AccountsHash(original, reader.Types())), name)
		}
	}

	paid := AccountsHash([]byte(`{"iban":"7"}`), reader.Types())
	require.Equal(t, client.BankUnchecked, Open(reader, []byte(`{"to":"8"}`)).CheckAccounts(paid), "the original had an account")
}
