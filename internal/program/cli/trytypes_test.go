package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

func inboxWith(t *testing.T, files map[string]string) {
	t.Helper()
	t.Chdir(t.TempDir())
	require.NoError(t, os.Mkdir("inbox", 0o700))
	for name, text := range files {
		require.NoError(t, os.WriteFile(filepath.Join("inbox", name), []byte(text), 0o600))
	}
}

func TestTrySuggestsDeclarationsThatWork(t *testing.T) {
	inboxWith(t, map[string]string{
		"a.xml":  `<Bill xmlns="urn:bill:1"><Seller><ID>A</ID></Seller><No>7</No><Day>2026-11-02</Day></Bill>`,
		"b.xml":  `<Bill xmlns="urn:bill:2"><Seller><ID>A</ID></Seller><No>8</No><Day>2026-11-03</Day></Bill>`,
		"c.json": `{"orderId": 9, "lines": [{"id": 1}, {"id": 2}], "\u001b[2J": 1}`,
	})
	o := call{}.run(t, "try", "./inbox")
	require.Regexp(t, `unknown: .*a.xml.*b.xml.*c.json`, o.stdout, o.stderr)
	require.NotContains(t, o.stdout, "\x1b")

	suggested := regexp.MustCompile(`(?s)preset: hub.*?\n\n`).FindString(o.stdout)
	require.NoError(t, os.WriteFile("types.yaml", []byte(suggested), 0o600))
	o = call{}.run(t, "try", "./inbox", "-c", "types.yaml", "-o", "csv")
	require.Regexp(t, `A/-/bill/7/2026/9.*,bill\n.*A/-/bill/8/2026/9.*,bill\n.*/json/9//9.*,json\n`, o.stdout, o.stderr)
	require.NotContains(t, o.stderr, "warning")

	shown := call{}.run(t, "config", "show", "-c", "types.yaml").stdout
	require.NoError(t, os.WriteFile("shown.yaml", []byte(shown), 0o600))
	require.Equal(t, o.stdout, call{}.run(t, "try", "./inbox", "-c", "shown.yaml", "-o", "csv").stdout)
}

func TestTryWarnsOfDoubtfulTypes(t *testing.T) {
	inboxWith(t, map[string]string{
		"a.json": `{"no": 1, "item": "yarn", "count": 2, "price": 3, "to": "1001"}`,
		"b.json": `{"no": 1, "item": "yarn", "count": 2, "price": 3, "to": "2002"}`,
		"c.json": `{"no": 1, "item": "dye", "count": 5, "price": 8, "to": "1001"}`,
		"d.json": `{"item": "dye"}`,
	})
	require.NoError(t, os.WriteFile("types.yaml", []byte(`preset: hub
document_types:
  - {name: bill, members: item, class: money, number: /no, accounts: /to}
  - {name: stock, starts_with: "item;", class: state}
  - {name: note, root: Note, class: state, match: "acme:*"}
`), 0o600))

	o := call{}.run(t, "try", "./inbox", "-c", "types.yaml")
	require.Regexp(t, `Bank account.*1001.*2002`, o.stdout)
	for _, warning := range []string{`bill .*widely.*c.json`, `bill .*no number.*d.json`, `types.yaml:4: .*stock .*no file`, `note .*--scope`} {
		require.Regexp(t, warning, o.stderr)
	}
}
