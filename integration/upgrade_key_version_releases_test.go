//go:build tools && releases

package integration

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/released"
)

// invoiceWithoutVAT returns an invoice to which key version 1 gives the same key for every seller.
func invoiceWithoutVAT(seller string) message {
	return message{Key: "acme:sftp", Value: fmt.Appendf(nil,
		`<Invoice xmlns="%[1]sInvoice-2" xmlns:a="%[1]sCommonAggregateComponents-2" xmlns:b="%[1]sCommonBasicComponents-2">`+
			`<b:ID>1</b:ID><b:IssueDate>2026-11-02</b:IssueDate><a:AccountingSupplierParty><a:Party><b:EndpointID>%s</b:EndpointID>`+
			`<a:PartyTaxScheme><b:CompanyID>N/A</b:CompanyID><a:TaxScheme><b:ID>VAT</b:ID></a:TaxScheme></a:PartyTaxScheme>`+
			`</a:Party></a:AccountingSupplierParty></Invoice>`, "urn:oasis:names:specification:ubl:schema:xsd:", seller)}
}

func sentOverAS2(id string, value []byte) message {
	return message{Key: "acme:as2", Value: value, Headers: []kgo.RecordHeader{
		{Key: "Message-ID", Value: []byte(id)}, {Key: "AS2-From", Value: []byte("ALPHA")},
	}}
}

// What release 0.1.0 accepted stays a duplicate before and after the move to the latest
// key version, which needs no restart.
func TestUpgradeKeyVersion(t *testing.T) {
	t.Parallel()
	b := newReleasedBundle(t, released.V010, setup{Partitions: 1})
	expect := func(status string, messages ...message) {
		t.Helper()
		first := len(b.books())
		b.produce(t, messages...)
		b.awaitOutputs(t)
		for i := range messages {
			require.Equal(t, status, b.outputOf(t, first+i).Status(), "%s", messages[i].Value)
		}
	}
	cut := cutOrder("acme:as2", "2").Value
	accepted := []message{
		order("acme:as2", "1", 5), invoiceWithoutVAT("1"), sentOverAS2("1", []byte(`<cXML payloadID="1"/>`)), sentOverAS2("2", cut),
		keyed("acme:rest", "idoc:17", []byte("a")), keyed("acme:rest", "xml:PO/17", []byte("a")),
	}
	old := b.startReleased(t, released.V010, 0)
	expect("NEW", accepted...)
	old.term(t)
	b.upgrade(t)

	t.Log("the ledger keeps version 1")
	f := b.start(t, 0, patient)
	awaitActiveRules := func() {
		fingerprint := ask[string](t, b, "select fingerprint from dedup_meta")
		f.await(t, func() string { return "fingerprint " + fingerprint }, func() bool {
			_, metrics, _ := f.get(t.Context(), "/metrics")
			return strings.Contains(metrics, `dedup_config_info{fingerprint="`+fingerprint)
		})
	}
	awaitActiveRules()
	expect("SEEN", accepted...)
	expect("DRIFT", invoiceWithoutVAT("2"))
	advice := b.try(t, nil, "doctor").stdout
	require.Contains(t, advice, "the ledger uses key version 1")
	require.Contains(t, advice, " is active")

	t.Log("the latest version is activated")
	require.Contains(t, b.command(t, nil, "config", "activate"), "6 live keys: 0 will not be found by these rules, 0 may get")
	awaitActiveRules()
	expect("SEEN", accepted...)
	cxml := []byte(`<cXML payloadID="2"/>`)
	expect("NEW", invoiceWithoutVAT("2"), invoiceWithoutVAT("3"), sentOverAS2("3", cxml))
	expect("SEEN", invoiceWithoutVAT("2"), sentOverAS2("4", cxml))
	expect("INVALID", sentOverAS2("5", cut))

	t.Log("a restart and a further change of rules keep the old keys")
	f.term(t)
	changed := b.withRules(t, "  - {match: \"other:*\", with_date: true}\n")
	changed.command(t, nil, "config", "activate")
	f = changed.start(t, 0, patient)
	expect("SEEN", accepted...)
	f.term(t)
}

func TestActionsUseTheLedgersKeyVersion(t *testing.T) {
	t.Parallel()
	b := newReleasedBundle(t, released.V010, setup{Partitions: 1})
	old := b.startReleased(t, released.V010, 0)
	b.asOwner(t, `insert into dedup_scope (scope, gate) values ('acme:sftp', 2)`)
	b.produce(t, invoiceWithoutVAT("1"))
	b.awaitOutputs(t)
	old.term(t)
	b.asOwner(t, `update dedup_scope set gate = 1`)
	o := operate(t, b, true)
	o.f = o.start(t, 0)
	r := o.resent(t, "redrive", b.books()[0].Place.String())
	require.Equal(t, "NEW", r.Verdict)
	require.Equal(t, ask[string](t, b, `select key from dedup_ledger where alias_of is null`), r.Key)
}

// The restored ledger is on version 1 again, which the process would follow.
func TestRestoreKeepsTheKeyVersion(t *testing.T) {
	t.Parallel()
	pg, err := shared.services.StartPostgres(t.Context(), "shared_buffers=32MB")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, pg.Close()) })
	b := newReleasedBundle(t, released.V010, setup{Partitions: 1, Postgres: pg})
	b.startReleased(t, released.V010, 0).term(t)
	o := operate(t, b, true)
	o.f = o.start(t, 0)
	backup := o.copyData(t, pg)
	o.command(t, nil, "config", "activate")
	o.f.awaitMetric(t, "dedup_config_info", []string{`fingerprint="` + ask[string](t, b, "select fingerprint from dedup_meta") + `"`},
		func(v float64) bool { return v == 1 })
	var invoices []message
	for seller := range 50 {
		invoices = append(invoices, invoiceWithoutVAT(fmt.Sprint(seller+1)))
	}
	require.Equal(t, slices.Repeat([]string{"NEW"}, 50), o.verdictsOf(t, invoices...))
	o.putBack(t, pg, backup)
	require.Equal(t, slices.Repeat([]string{"SEEN"}, 50), o.verdictsOf(t, invoices...))
}

// testOrder has a test indicator that only key version 3 puts into the key.
func testOrder(control string) message {
	m := order("acme:edi", control, 5)
	m.Value = []byte(strings.Replace(string(m.Value), ":1402+"+control+"'", ":1402+"+control+"++++++2'", 1))
	return m
}

func TestUpgradeToKeyVersion3(t *testing.T) {
	t.Parallel()
	for version, release := range map[string]released.Release{"1": released.V010, "2": released.V020} {
		t.Run(release.Version, func(t *testing.T) {
			t.Parallel()
			b := newReleasedBundle(t, release, setup{Partitions: 1})
			expect := func(verdict string, messages ...message) {
				t.Helper()
				require.Equal(t, slices.Repeat([]string{verdict}, len(messages)), b.verdictsOf(t, messages...))
			}
			accepted := []message{edifactInvoice("1", "0930", 100), testOrder("7"), keyed("acme:rest", "headers:a/b", []byte("a"))}
			old := b.startReleased(t, release, 0)
			expect("NEW", accepted...)
			old.term(t)
			b.upgrade(t)

			t.Log("the ledger keeps its version")
			withAlias := b.withRules(t, "  - {match: \"acme:edi\", aliases: [document]}\n")
			require.Contains(t, withAlias.try(t, nil, "doctor").stdout, "key version "+version+", but the extractor document needs version 3")
			f := b.start(t, 0, patient)
			expect("SEEN", accepted...)
			expect("DRIFT", edifactInvoice("1", "1000", 100), order("acme:edi", "7", 5))

			t.Log("the newest version is activated under the running filter")
			activated := b.command(t, nil, "config", "activate")
			require.Contains(t, activated, "replaces version "+version)
			require.Contains(t, activated, "from raw to body")
			require.Contains(t, activated, "only identical bytes")
			expect("SEEN", accepted...)
			expect("DRIFT", edifactInvoice("1", "1100", 100)) // its row has only a raw hash
			expect("NEW", edifactInvoice("2", "0930", 100), testOrder("8"), order("acme:edi", "8", 5))
			expect("SEEN", edifactInvoice("2", "1000", 100))
			f.term(t)
		})
	}
}
