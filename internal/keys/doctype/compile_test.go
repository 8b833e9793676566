package doctype

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/base/setting"
	"dedupledger/internal/base/setting/yamlfile"
)

func compileText(text string) ([]*Type, setting.Problems) {
	f := yamlfile.File{Name: "dedup.yaml"}
	top := f.Top([]byte(text))
	if top == nil {
		return nil, f.Problems
	}
	types, problems := Compile(Parse(&f, top))
	return types, append(f.Problems, problems...)
}

func catalogOf(t testing.TB, text string) *Catalog {
	t.Helper()
	types, problems := compileText(text)
	require.Empty(t, problems)
	return NewCatalog(types)
}

func TestAWrongDeclarationIsRefusedWithItsLineAndRemedy(t *testing.T) {
	t.Parallel()
	const bill = "- name: bill\n  root: Bill\n  class: money\n"
	const numbered = bill + "  number: /Bill/Head/No\n"
	for _, c := range []struct {
		text   string
		line   int
		remedy string
	}{
		{"name: bill", 1, "dash"},
		{"- bill", 1, "{name: stock"},
		{"- {root: Bill, class: once}", 1, "a-z"},
		{"- {name: set, root: Bill, class: once}", 1, "another name"},
		{"- {name: bill, class: once}", 1, "exactly one"},
		{"- {name: bill, root: Bill, members: id, class: once}", 1, "exactly one"},
		{"- {name: bill, root: 'x:Bill', class: once}", 1, "without prefix"},
		{"- {name: bill, root: StandardBusinessDocument, class: once}", 1, "inside"},
		{"- {name: bill, root: Bill}", 1, "money, versions"},
		{"- {name: bill, members: id, namespace: urn, class: once}", 1, "add root"},
		{"- {name: bill, members: 'a | b', class: once}", 1, "each alternative"},
		{"- {name: bill, starts_with: '', class: once}", 1, "1 to 500"},
		{"- {name: bill, starts_with: '<?xml', class: once}", 1, "by root"},
		{"- {name: bill, starts_with: a, class: once, ignore: /a}", 1, "only XML and JSON"},
		{bill, 3, "number"},
		{bill + "  issuer: /Bill/From", 4, "add number"},
		{bill + "  nummer: /Bill/No", 4, "number"},
		{bill + "  number:", 4, "write a value"},
		{bill + "  number: [[/Bill/No, /Bill/ID]]", 4, "/a | /b"},
		{bill + "  number: No", 4, "from the root"},
		{bill + "  number: //No", 4, "every step"},
		{bill + "  number: /Bill/No |", 4, "every step"},
		{bill + "  number: /Bil/No", 4, "/Bill/"},
		{bill + "  number: /Bill/x:No", 4, "without prefixes"},
		{bill + "  number: /Bill/No[1]", 4, "brackets"},
		{bill + "  number: /Bill/No, /Bill/ID", 4, "as a list"},
		{numbered + "  ignore: /Bill/Head", 5, "/Bill/Head/No"},
		{numbered + "  accounts: /Bill/Pay/To\n  ignore: /*/Pay", 6, "/Bill/Pay/To"},
		{numbered + "- {name: bill, root: Other, class: once}", 5, "dedup.yaml:1"},
		{numbered + "- {name: other, root: Bill, class: once}", 5, "never applies"},
		{"- {name: a, members: id, class: once}\n- {name: b, members: [id, sum], class: once}", 2, "narrower type first"},
	} {
		_, problems := compileText(c.text)
		require.Len(t, problems, 1, c.text)
		require.Equal(t, setting.Place{Name: "dedup.yaml", Line: c.line}, problems[0].At, c.text)
		require.Contains(t, problems[0].Why, c.remedy, c.text)
	}
}

func TestTheBuiltinTypesAreValid(t *testing.T) {
	t.Parallel()
	types, problems := compileText(string(builtin6))
	require.Empty(t, problems)
	require.Len(t, types, 9)
}
