//go:build long

package integration

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/invariants"
)

const (
	payableInvoice = `<Invoice xmlns="urn:oasis:names:specification:ubl:schema:xsd:Invoice-2" xmlns:cac="urn:oasis:names:specification:ubl:schema:xsd:CommonAggregateComponents-2" xmlns:cbc="urn:oasis:names:specification:ubl:schema:xsd:CommonBasicComponents-2">` +
		`<cbc:ID>RE-2026-0042</cbc:ID><cbc:IssueDate>2026-11-02</cbc:IssueDate><cbc:InvoiceTypeCode>380</cbc:InvoiceTypeCode><cac:AccountingSupplierParty><cac:Party><cac:PartyTaxScheme>` +
		`<cbc:CompanyID>DE811569869</cbc:CompanyID><cac:TaxScheme><cbc:ID>VAT</cbc:ID></cac:TaxScheme></cac:PartyTaxScheme></cac:Party></cac:AccountingSupplierParty>` +
		`<cac:PaymentMeans><cbc:PaymentMeansCode>58</cbc:PaymentMeansCode><cac:PayeeFinancialAccount><cbc:ID>DE89370400440532013000</cbc:ID></cac:PayeeFinancialAccount></cac:PaymentMeans>` +
		`<cac:LegalMonetaryTotal><cbc:PayableAmount currencyID="EUR">1687.40</cbc:PayableAmount></cac:LegalMonetaryTotal>` +
		`<cac:InvoiceLine><cbc:ID>1</cbc:ID><cbc:InvoicedQuantity unitCode="C62">20</cbc:InvoicedQuantity></cac:InvoiceLine></Invoice>`
	businessHeader = `<StandardBusinessDocument xmlns="http://www.unece.org/cefact/namespaces/StandardBusinessDocumentHeader"><StandardBusinessDocumentHeader><HeaderVersion>1.0</HeaderVersion>` +
		`<Sender><Identifier>9930:DE811569869</Identifier></Sender><DocumentIdentification><InstanceIdentifier>i-1</InstanceIdentifier></DocumentIdentification></StandardBusinessDocumentHeader>`
	invoic = "UNB+UNOC:3+4098765000014:14+4012345000023:14+261129:0930+77001'UNH+1+INVOIC:D:96A:UN'BGM+380+INV-7731+9'DTM+137:20261129:102'" +
		"LIN+1++4000862141404:SRS'QTY+47:20'PRI+AAA:9.50'UNS+S'MOA+77:190.00'UNT+9+1'UNZ+1+77001'"
	x12Invoice = "ISA*00*          *00*          *ZZ*NORTHWIND      *ZZ*HUBONE         *261129*1402*U*00401*000550120*0*P*>~GS*IN*NORTHWIND*HUBONE*20261129*1402*1*X*004010~" +
		"ST*810*0001~BIG*20261129*A-88310**PO-4711~IT1*1*12*EA*4.25**UP*400086214140~TDS*5100~CTT*1~SE*6*0001~GE*1*1~IEA*1*000550120~"
	labResult = "MSH|^~\\&|LAB|NORTH|HUB||202611290930||ORU^R01|M17|P|2.5\rPID|1||4711||Doe^Jo\rOBR|1\rOBX|1|NM|K^Potassium||4.1|mmol/L|||||P\r"
	webOrder  = `{"specversion":"1.0","source":"shop","type":"order","id":"SO-20418","data":{"lines":[{"sku":"A-1","quantity":2}],"shipTo":{"city":"Bonn"}}}`
)

// changedDocuments has a changed resend in each format, then one with thousands of changes, and a dead letter.
func changedDocuments() (all []message) {
	pair := func(scope, first, second string) {
		for _, value := range []string{first, second} {
			all = append(all, message{Partition: invariants.ByKey, Key: scope, Value: []byte(value), Time: time.Now().Add(time.Duration(len(all)-30) * 7 * time.Minute)})
		}
	}
	edit := func(text string, edits ...string) string { return strings.NewReplacer(edits...).Replace(text) }
	pair("acme:peppol", payableInvoice, businessHeader+edit(payableInvoice, "DE89370400440532013000", "GB82WEST12345698765432", "1687", "1787")+"</StandardBusinessDocument>")
	pair("acme:edi", invoic, edit(invoic, "77001", "77002", "0930", "1330", "47:20", "47:24", "190.00", "228.00"))
	pair("acme:edi", x12Invoice, edit(x12Invoice, "1402", "1630", "4.25", "4.75", "5100", "5700"))
	pair("acme:lab", labResult, edit(labResult, "0930", "1015", "4.1", "5.8", "|P\r", "|F\r"))
	pair("acme:shop", webOrder, edit(webOrder, "Bonn", "Cologne"))
	for i := len(all) - 2; i < len(all); i++ {
		all[i] = withHeader(all[i], "content-type", []byte("application/cloudevents+json"))
	}
	var lines string
	for i := range 3000 {
		lines += fmt.Sprintf("LIN+%d++40008621%05d:SRS'QTY+47:20'", i+1, i)
	}
	large := edit(invoic, "77001", "77010", "7731", "7740", "UNS+", lines+"UNS+", "UNT+9", "UNT+6009")
	pair("acme:edi", large, edit(large, "47:20", "47:21"))
	pair("acme:edi", edit(invoic, "77001", "77020", "7731", "7752"), edit(invoic, "77001", "77020", "7731", "7752", "9.50", "9.05"))
	return append(all, cutOrder("acme:edi", "77030"))
}

// TestTwoReviewers runs browser/together.test.js. DEDUP_TEST_SCREENSHOTS names a folder for
// pictures of the queue and of an item in each format.
func TestTwoReviewers(t *testing.T) {
	t.Parallel()
	b := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: `- {match: "acme:edi", aliases: [document], hash: body}
- {match: "acme:lab", extractors: [hl7]}
- {match: "acme:shop", extractors: [ce]}`}), true).bundle
	f := b.start(t, 0, "DEDUP_HTTP_TOKENS_FILE="+writeTokens(t, "", tokenEntry("maria", "m", `["*"]`, allRoles), tokenEntry("jonas", "j", `["*"]`, allRoles)))
	for pair := range slices.Chunk(changedDocuments(), 2) { // the queue sorts one batch by flow
		b.produce(t, pair...)
		b.awaitOutputs(t)
	}

	fixture, err := json.Marshal(map[string]string{"server": f.url})
	require.NoError(t, err)
	browser := exec.CommandContext(t.Context(), "node", "--test-reporter=spec", "browser/together.test.js")
	browser.Env = append(os.Environ(), "FIXTURE="+string(fixture))
	out, err := browser.CombinedOutput()
	t.Logf("%s", out)
	require.NoError(t, err, "make test-tools installs Chromium and the npm packages")

	require.Equal(t, "maria dismiss forged, jonas release more boxes, maria dismiss forged, maria dismiss typed ahead, maria dismiss typed ahead",
		ask[string](t, b, `select string_agg(concat_ws(' ', actor, kind, reason), ', ' order by id) from dedup_action where kind in ('dismiss', 'release') and detail->>'outcome' is distinct from 'failed'`))
	clean, err := invariants.ReadCommitted(t.Context(), b.brokers, b.admin, b.clean[0])
	require.NoError(t, err)
	require.Len(t, clean, 7+1, "the first copies and one release")
}
