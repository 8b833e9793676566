//go:build long

package integration

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/invariants"
)

const invoiceTemplate = `<Invoice xmlns="urn:oasis:names:specification:ubl:schema:xsd:Invoice-2" xmlns:cac="urn:oasis:names:specification:ubl:schema:xsd:CommonAggregateComponents-2" xmlns:cbc="urn:oasis:names:specification:ubl:schema:xsd:CommonBasicComponents-2">
<cbc:ID>RE-2026-0042</cbc:ID><cbc:IssueDate>2026-11-02</cbc:IssueDate><cbc:InvoiceTypeCode>380</cbc:InvoiceTypeCode>
<cac:AccountingSupplierParty><cac:Party><cac:PartyTaxScheme><cbc:CompanyID>DE811569869</cbc:CompanyID><cac:TaxScheme><cbc:ID>VAT</cbc:ID></cac:TaxScheme></cac:PartyTaxScheme>
<cac:PartyLegalEntity><cbc:RegistrationName>Beispiel &amp; Söhne GmbH</cbc:RegistrationName></cac:PartyLegalEntity></cac:Party></cac:AccountingSupplierParty>
<cac:AccountingCustomerParty><cac:Party><cac:PartyLegalEntity><cbc:RegistrationName>Acme Retail AG</cbc:RegistrationName></cac:PartyLegalEntity></cac:Party></cac:AccountingCustomerParty>
<cac:LegalMonetaryTotal><cbc:PayableAmount currencyID="EUR">%s</cbc:PayableAmount></cac:LegalMonetaryTotal></Invoice>`

// TestDiffAndEvidenceOutlastRaw deletes an invoice from raw, clean and duplicates in turn.
// Another tenant has the same bytes throughout.
func TestDiffAndEvidenceOutlastRaw(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Partitions: 1})
	f := b.start(t, 0, "DEDUP_HTTP_SEARCH_TIMEOUT=1m", "DEDUP_HTTP_TOKENS_FILE="+writeTokens(t, "", tokenEntry("maria", "m", "[acme]", allRoles)))
	token := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(token, []byte("m"), 0o600))
	env := []string{"DEDUP_SERVER=" + f.url, "DEDUP_TOKEN_FILE=" + token}
	invoice := func(tenant, amount string, hoursAgo int) message {
		m := invariants.Keyed(tenant+":peppol", "", fmt.Appendf(nil, invoiceTemplate, amount))
		m.Headers, m.Time, m.Want.Key = nil, time.Now().Add(-time.Duration(hoursAgo)*time.Hour), "ubl:inv/vat:DE811569869/RE-2026-0042/2026-11-02"
		return m
	}
	first, changed := invoice("acme", "1190.00", 6), invoice("acme", "1490.00", 2)
	b.produce(t, first, invoice("acme", "1190.00", 4), changed, invoice("beta", "1190.00", 1), invoice("beta", "1190.00", 1))
	b.awaitOutputs(t)
	drift := b.rawPlaceOf(2)
	b.command(t, env, "dismiss", drift, "--reason", "The supplier confirmed 1190.00 (INC-88)")
	clean, identical, copyOfDrift := b.placeOf(t, 0), b.placeOf(t, 1), b.placeOf(t, 2)
	expire := func(text string) {
		p, err := invariants.ParsePlace(text)
		require.NoError(t, err)
		b.deleteRecords(t, p.Topic, p.Partition, p.Offset+1)
	}
	requireDiff := func(original, resent string, args ...string) {
		t.Helper()
		out := b.command(t, env, append([]string{"diff", drift}, args...)...)
		require.Regexp(t, `^PayableAmount 1190.00 → 1490.00`, out)
		require.Contains(t, out, "--- "+original+" ")
		require.Contains(t, out, "+++ "+resent+" ")
		require.Regexp(t, `\n- .*>1190.00<.*\n\+ .*>1490.00<`, out)
	}
	requireDiff(b.rawPlaceOf(0), drift)

	expire(drift)
	requireDiff(clean, copyOfDrift)
	requireDiff(clean, copyOfDrift, b.rawPlaceOf(0))
	page := b.command(t, env, "explain", drift, "-o", "html")
	for _, want := range []string{
		"Invoice RE-2026-0042", "arrived 3 times", "Beispiel &amp; Söhne GmbH", "Acme Retail AG", "<del>1190</del>", "maria", "INC-88",
		fmt.Sprintf("%x", sha256.Sum256(first.Value)), fmt.Sprintf("%x", sha256.Sum256(changed.Value)), changed.Time.UTC().Format(time.DateTime),
	} {
		require.Contains(t, page, want)
	}
	require.NotRegexp(t, `kafka|topic|partition|offset|raw-|beta|\bdrift`, strings.ToLower(page))
	if name := os.Getenv("EVIDENCE_FILE"); name != "" { // to look at it
		require.NoError(t, os.WriteFile(name, []byte(page), 0o600))
	}

	expire(clean)
	requireDiff(identical, copyOfDrift)

	expire(identical)
	r := b.try(t, env, "diff", drift)
	require.Equal(t, []any{1, ""}, []any{r.code, r.stdout})
	require.Contains(t, r.stderr, "The original is not available")
	r = b.try(t, env, "explain", "acme:peppol", first.Want.Key, "-o", "html")
	require.Equal(t, 1, r.code)
	require.Contains(t, r.stdout, "no longer stored")
	require.Equal(t, "0", ask[string](t, b, `select count(*)::text from dedup_action where kind = 'payload' and (actor, scope) <> ('maria', 'acme:peppol')`))
}
