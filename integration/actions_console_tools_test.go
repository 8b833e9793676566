//go:build tools

package integration

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/invariants"
	"dedupledger/internal/core/acl"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/testtopic"
)

// TestConsole runs browser/console.test.js in Chromium against a real filter, and then
// checks what the browser's actions sent to clean.
func TestConsole(t *testing.T) {
	t.Parallel()
	const markup = `<img src=x onerror=alert(1)><b>bold</b>`
	b := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: `- {match: "acme:bulk", extractors: [header], window: 36h}`}), true).bundle
	scratch := "scratch." + b.id
	_, err := testtopic.Create(t.Context(), b.admin, 1, 1, nil, scratch)
	require.NoError(t, err)
	t.Cleanup(func() { _, _ = b.admin.DeleteTopics(context.WithoutCancel(t.Context()), scratch) })
	b.allow(t, devservices.UserFilter,
		acl.Entry{Resource: acl.Topic, Name: acl.Named(scratch), Operation: acl.Write},
		acl.Entry{Resource: acl.Topic, Name: acl.Named(scratch), Operation: acl.DescribeConfigs})
	tokens := writeTokens(t, "",
		tokenEntry("maria", "operator", `["*"]`, "[read, operate, payload]"),
		tokenEntry("beta", "beta", "[beta]", "[read, operate, payload]"),
		"  - {name: sso, user: auditor, tenants: [acme], roles: [read]}\n")
	f := b.start(t, 0, "DEDUP_HTTP_TOKENS_FILE="+tokens, "DEDUP_HTTP_SEARCH_TIMEOUT=1m",
		"DEDUP_HTTP_USER_HEADER=X-Forwarded-User", "DEDUP_HTTP_TRUSTED_PROXIES=127.0.0.1")
	first, corrected := invariants.Order("acme:edifact", "77001", 5), invariants.Order("acme:edifact", "77001", 6)
	cut := invariants.CutOrder("acme:edifact", "77002")
	first.Time = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	b.produce(t, first, corrected, cut,
		invariants.Keyed("acme:rest", markup, []byte("note")),
		invariants.Keyed("acme:rest", markup, []byte("note "+markup)),
		invariants.Keyed("acme:rest", markup, []byte{0x1f, 0x8b, 8, 0}))
	first.Time = time.Time{}
	for range 20 {
		b.produce(t, first)
	}
	b.produce(t, invariants.Keyed("acme:rest", markup, bytes.Repeat([]byte("a"), 30<<20)))
	bulk := make([]message, 300)
	for i := range bulk {
		bulk[i] = invariants.Keyed("acme:bulk", fmt.Sprintf("bulk-%03d", i), []byte("bulk"))
	}
	b.produce(t, bulk...)
	b.awaitOutputs(t)

	browse(t, "console.test.js", map[string]string{
		"server": f.url, "raw": b.raw[0], "clean": b.clean[0], "corrected": string(corrected.Value), "markup": markup,
		"drift": b.rawPlaceOf(1), "markupDrift": b.rawPlaceOf(4), "binaryDrift": b.rawPlaceOf(5), "largeDrift": b.rawPlaceOf(26),
		"bulk": "0:27-326", "scratch": scratch, "cut": string(cut.Value), "key": first.Want.Key,
	})

	clean, err := invariants.ReadCommitted(t.Context(), b.brokers, b.admin, b.clean[0])
	require.NoError(t, err)
	var values []string
	for _, r := range clean {
		values = append(values, string(r.Value))
	}
	accepted := append([]string{string(first.Value), "note"}, slices.Repeat([]string{"bulk"}, len(bulk))...)
	require.Equal(t, append(accepted, string(corrected.Value), string(first.Value), string(corrected.Value)), values, "the NEW records, the release and the replay of both")
}

// reviewTraffic has 500 drifts of ten partners, a loop and 12 dead letters.
func reviewTraffic() (all []message) {
	from := func(partner, control, quantity int) message {
		m := order("acme:edifact", strconv.Itoa(control), quantity)
		m.Value = bytes.ReplaceAll(m.Value, []byte(invariants.EDISender), fmt.Appendf(nil, "40987650001%02d", partner))
		m.Time = time.Now().Add(time.Duration(control-81_000) * 10 * time.Second)
		return m
	}
	for i := range 12 {
		all = append(all, cutOrder("beta:edifact", strconv.Itoa(91_000+i)))
	}
	all = append(all, slices.Repeat([]message{from(7, 79_999, 1)}, 140)...)
	for i := range 500 {
		partner := i % 10 * (i % 7) % 10
		all = append(all, from(partner, 80_001+i, 5), from(partner, 80_001+i, 6+i%90))
	}
	return all
}

// TestConsoleAtWork runs browser/review.test.js against `dedup serve`, beside a filter that the
// browser test kills. DEDUP_TEST_SCREENSHOTS names a folder for pictures of every page.
func TestConsoleAtWork(t *testing.T) {
	// Not parallel: the filter's Kafka timeouts are short.
	b := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true}), true).bundle
	f := b.start(t, 0, expiresSoon()...)
	server := b.serve(t, "DEDUP_KAFKA_BROKERS="+b.entry())
	b.produce(t, reviewTraffic()...)
	b.awaitOutputs(t)

	browse(t, "review.test.js", map[string]string{"server": server.url, "filterPid": strconv.Itoa(f.child.PID()), "serverPid": strconv.Itoa(server.child.PID())})

	const decided = `select string_agg(right(s.key, 2) || ' ' || s.state, ', ' order by s.key collate "C") from (
		select right(s.key, 5) as key, s.state from dedup_sighting s join dedup_action a on a.id = s.action where a.reason = 'by keyboard') s`
	var want []byte
	for i := 1; i <= 20; i++ {
		want = fmt.Appendf(want, ", %02d %s", i, map[bool]string{true: "released", false: "dismissed"}[i%5 == 0])
	}
	require.Equal(t, string(want[2:]), ask[string](t, b, decided))
	clean, err := invariants.ReadCommitted(t.Context(), b.brokers, b.admin, b.clean[0])
	require.NoError(t, err)
	require.Len(t, clean, 501+4, "the first copies and the releases")
}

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
	pair("acme:as2", invoic, edit(invoic, "77001", "77002", "0930", "1330", "47:20", "47:24", "190.00", "228.00"))
	pair("acme:as2", x12Invoice, edit(x12Invoice, "1402", "1630", "4.25", "4.75", "5100", "5700"))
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
	pair("acme:as2", large, edit(large, "47:20", "47:21"))
	pair("acme:as2", edit(invoic, "77001", "77020", "7731", "7752"), edit(invoic, "77001", "77020", "7731", "7752", "9.50", "9.05"))
	return append(all, cutOrder("acme:as2", "77030"))
}

// TestTwoReviewers runs browser/together.test.js. DEDUP_TEST_SCREENSHOTS names a folder for
// pictures of the queue and of an item in each format.
func TestTwoReviewers(t *testing.T) {
	t.Parallel()
	b := operate(t, newBundle(t, setup{Partitions: 1, NoTopics: true, Flows: `- {match: "acme:as2", aliases: [document], hash: body}
- {match: "acme:lab", extractors: [hl7]}
- {match: "acme:shop", extractors: [ce]}`}), true).bundle
	f := b.start(t, 0, "DEDUP_HTTP_TOKENS_FILE="+writeTokens(t, "", tokenEntry("maria", "m", `["*"]`, allRoles), tokenEntry("jonas", "j", `["*"]`, allRoles)))
	for pair := range slices.Chunk(changedDocuments(), 2) { // the queue sorts one batch by flow
		b.produce(t, pair...)
		b.awaitOutputs(t)
	}

	browse(t, "together.test.js", map[string]string{"server": f.url})

	require.Equal(t, "maria dismiss forged, jonas release more boxes, maria dismiss forged, maria dismiss typed ahead, maria dismiss typed ahead",
		ask[string](t, b, `select string_agg(concat_ws(' ', actor, kind, reason), ', ' order by id) from dedup_action where kind in ('dismiss', 'release') and detail->>'outcome' is distinct from 'failed'`))
	clean, err := invariants.ReadCommitted(t.Context(), b.brokers, b.admin, b.clean[0])
	require.NoError(t, err)
	require.Len(t, clean, 7+1, "the first copies and one release")
}
