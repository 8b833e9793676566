package integration

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/dev/testwrap"
)

// newTypedHub has the preset and declared types, of which acme-bill is only acme's.
func newTypedHub(t *testing.T) rejectingHub {
	t.Helper()
	o := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: `- {match: "*:*", message_level: message}`}), true)
	o.edit(t, "topics:\n", `preset: hub
document_types:
  - {name: bill, root: Bill, class: money, issuer: /Bill/From, number: /Bill/No, accounts: /Bill/To}
  - {name: acme-bill, match: "acme:*", root: Due, class: money, issuer: /Due/From, number: /Due/No, accounts: /Due/To}
  - {name: stock, starts_with: "item;stock", class: once}
topics:
`)
	tokens := writeTokens(t, "", tokenEntry("maria", "maria", `["*"]`, allRoles),
		tokenEntry("erp", "erp", "[acme]", "[read, reject]"), tokenEntry("beta", "beta", "[beta]", "[read]"))
	o.f = o.start(t, 0, "DEDUP_HTTP_TOKENS_FILE="+tokens, patientRedis)
	return rejectingHub{o, t}
}

func acmeFile(value string) message { return message{Key: "acme:edi", Value: []byte(value)} }

func ublTwin(number, account string) string {
	return fmt.Sprintf(`<Invoice xmlns="%[1]sInvoice-2" xmlns:a="%[1]sCommonAggregateComponents-2" xmlns:b="%[1]sCommonBasicComponents-2">
<b:ID>%s</b:ID><b:IssueDate>2026-11-02</b:IssueDate><b:InvoiceTypeCode>380</b:InvoiceTypeCode>
<a:AccountingSupplierParty><a:Party><b:EndpointID schemeID="0088">42</b:EndpointID></a:Party></a:AccountingSupplierParty>
<a:PaymentMeans><a:PayeeFinancialAccount><b:ID>%s</b:ID></a:PayeeFinancialAccount></a:PaymentMeans>
</Invoice>`, "urn:oasis:names:specification:ubl:schema:xsd:", number, account)
}

func declaredTwin(root string) func(number, account string) string {
	return func(number, account string) string {
		return fmt.Sprintf("<%s>\n<No>%s</No><From>42</From><To>%s</To>\n</%[1]s>", root, number, account)
	}
}

//suite:full
func TestADeclaredTypeGetsTheAnswersOfItsUBLTwin(t *testing.T) {
	t.Parallel()
	h := newTypedHub(t)
	want := map[string]any{
		"search zipped": 1, "search mailed": 1, "search AS4": 1, "search zipped and mailed": 1, "search changed": 1,
		"search CRLF": 1, "search unpacked": 1, "search pair": 2, "file-keys": 2, "split": 2,
		"diff of records": "2 changed", "diff of files": "2 changed", "diff of a pair": "1 changed", "try": "2 changed",
		"release": true,
	}
	got := map[string]any{
		"UBL": h.askAbout(ublTwin), "declared": h.askAbout(declaredTwin("Bill")), "matched": h.askAbout(declaredTwin("Due")),
	}
	require.Equal(t, map[string]any{"UBL": want, "declared": want, "matched": want}, got)

	for token, seesType := range map[string]bool{"erp": true, "beta": false} {
		api, err := client.New(h.f.url, client.Options{Token: token})
		require.NoError(t, err)
		found, err := api.FileKeys(t.Context(), []byte(declaredTwin("Due")("A1", "111")))
		require.NoError(t, err)
		require.Equal(t, seesType, len(found.Keys) > 0, token)
	}
}

// askAbout delivers two invoices and holds two changed copies. It returns each command's answer.
func (h rejectingHub) askAbout(invoice func(number, account string) string) map[string]any {
	first, second, changed := invoice("A1", "111"), invoice("A2", "111"), invoice("A1", "222")
	pair := testwrap.ZIP(1, first, invoice("A3", "111"))
	attached := testwrap.ZIP(1, invoice("A1", "333"), "<Hours>"+strings.Repeat("<Day>8</Day>", 200)+"</Hours>")
	at := h.feed(h.t, acmeFile(first), acmeFile(testwrap.ZIP(1, second)), acmeFile(invoice("A3", "111")), acmeFile(changed), acmeFile(attached))
	heldBare, heldAttached := at[3].String(), at[4].String()
	file := func(content string) string { return h.save("file", []byte(content)) }

	answers := map[string]any{}
	for name, content := range map[string]string{
		"zipped": testwrap.ZIP(3, first), "mailed": testwrap.Mail(1, "", first), "AS4": testwrap.AS4(1, first),
		"zipped and mailed": testwrap.Mail(1, "", testwrap.ZIP(3, first)), "changed": invoice("A1", "444"),
		"CRLF": strings.ReplaceAll(first, "\n", "\r\n"), "unpacked": second, "pair": pair,
	} {
		rows := h.printed("search", "--file", file(content), "-c", os.DevNull, "-o", "jsonl")
		answers["search "+name] = strings.Count(rows, "\n")
	}

	keys, err := h.api().FileKeys(h.t.Context(), []byte(pair))
	require.NoError(h.t, err)
	answers["file-keys"] = keys.Parts
	answers["split"] = strings.Count(h.printed("split", file(pair), "--out", h.t.TempDir()), "\n")
	answers["release"] = strings.Contains(h.clerk(0, "release", heldAttached, "--dry-run"), "payee has changed")

	for name, args := range map[string][]string{
		"records": {heldAttached}, "files": {file(first), file(attached)}, "a pair": {heldBare, file(pair)},
	} {
		var d client.Diff
		require.NoError(h.t, json.Unmarshal([]byte(h.printed(append([]string{"diff", "-o", "json"}, args...)...)), &d))
		answers["diff of "+name] = fmt.Sprint(d.ChangeCount, " ", d.BankAccount)
	}

	folder := filepath.Dir(h.save("1.xml", []byte(first)))
	require.NoError(h.t, os.WriteFile(filepath.Join(folder, "2.zip"), []byte(attached), 0o600))
	var report struct{ Documents [2]map[string]any }
	require.NoError(h.t, json.Unmarshal([]byte(h.printed("try", folder, "--scope", "acme:edi", "-o", "json")), &report))
	answers["try"] = fmt.Sprint(report.Documents[1]["changeCount"], " ", report.Documents[1]["bankAccount"])
	return answers
}

// printed returns a command's standard output, whatever its exit code.
func (h rejectingHub) printed(args ...string) string {
	r := h.try(h.t, []string{"DEDUP_SERVER=" + h.f.url, "DEDUP_TOKEN_FILE=" + h.save("token", []byte("maria"))}, args...)
	h.t.Log(args[0], r.stderr)
	return r.stdout
}
