package integration

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/core/review"
	"dedupledger/internal/dev/testwrap"
	"dedupledger/internal/keys/split"
)

// twoOrders is a batch with the orders n and n+1, whose trailer counts claimed messages.
func twoOrders(n, claimed int, more string) string {
	const order = "UNH+%[1]d+ORDERS:D:96A:UN'BGM+220+PO%[1]d+9'UNT+3+%[1]d'"
	return fmt.Sprintf("UNB+UNOC:3+A+B+261102:0900+%d'%s%s%sUNZ+%d+%[1]d'", n, fmt.Sprintf(order, n), fmt.Sprintf(order, n+1), more, claimed)
}

func fatturaLot() string {
	const (
		party = "<DatiAnagrafici><IdFiscaleIVA><IdPaese>IT</IdPaese><IdCodice>123</IdCodice></IdFiscaleIVA></DatiAnagrafici>"
		body  = "<FatturaElettronicaBody><DatiGenerali><DatiGeneraliDocumento><TipoDocumento>TD01</TipoDocumento>" +
			"<Data>2026-11-02</Data><Numero>%d</Numero></DatiGeneraliDocumento></DatiGenerali></FatturaElettronicaBody>"
	)
	return `<p:FatturaElettronica xmlns:p="urn:p"><FatturaElettronicaHeader><CedentePrestatore>` + party + "</CedentePrestatore>" +
		"<CessionarioCommittente>" + party + "</CessionarioCommittente></FatturaElettronicaHeader>" + fmt.Sprintf(body+body, 1, 2) + "</p:FatturaElettronica>"
}

// followAdvice requires that a dead letter's advice names a step, and that this step delivers so many records.
func (d desk) followAdvice(place, code, step string, records int, do func()) {
	d.t.Helper()
	items := d.openItems()
	require.Len(d.t, items, 1, code)
	require.Equal(d.t, []string{place, code}, []string{items[0].Place, items[0].Reason})
	require.Contains(d.t, strings.ToLower(review.Advise(code).Action), step, code)

	before := len(d.received())
	do()
	require.Len(d.t, awaitCleanRecords(d.t, d.bundle, before+records), before+records, code)
}

// followAdviceForAWholeBatch writes a batch with a known and a new order straight to raw.
func (d desk) followAdviceForAWholeBatch() {
	d.t.Helper()
	d.upload("globex/file", twoOrders(39, 2, ""))
	place := d.send(message{Key: "acme:sftp", Value: []byte(twoOrders(40, 2, ""))})
	d.followAdvice(place, "container.multiple_documents", "redrive", 1, func() { d.decide(0, "redrive", place) })
}

//suite:full
func TestTheAdviceForAPackageDeliversIt(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	invoice := func(n int) string { return testwrap.Invoice(n, "DE1") }

	nested := invoice(1)
	for range 10 {
		nested = testwrap.Gzip(1, nested)
	}
	for code, file := range map[string]string{
		"payload.archive":             testwrap.SevenZip(),
		"payload.encrypted":           "-----BEGIN PGP MESSAGE-----\n\nabcd\n-----END PGP MESSAGE-----\n",
		"container.too_deep":          nested,
		"container.too_large":         testwrap.Gzip(1, strings.Repeat("1;2\n", 9<<20)),
		"container.too_many_files":    testwrap.ZIP(2, slices.Repeat([]string{"a"}, 10_001)...),
		"document.multiple_documents": facturaeLot(),
		"split.secured":               twoOrders(10, 3, "UNH+3+AUTACK'USH+7+1'UNT+3+3'"),
	} {
		place := d.upload("globex/file", file)[0].Place
		d.followAdvice(place, code, "as-is", 1, func() { d.decide(0, "release", place, "--as-is") })
	}

	for _, c := range [][3]string{ // the code, the file, and what it has lost
		{"zip.broken", testwrap.ZIP(1, invoice(2), invoice(3)), "PK\x05\x06"},
		{"mime.broken", testwrap.Mail(1, "", invoice(4), invoice(5)), "\r\n--"},
		{"edifact.no_unz", twoOrders(20, 2, ""), "UNZ"},
	} {
		place := d.upload("globex/file", c[1][:strings.LastIndex(c[1], c[2])])[0].Place
		d.followAdvice(place, c[0], "resend", 2, func() {
			d.decide(1, "release", place, "--as-is")
			d.upload("globex/file", c[1])
			d.decide(0, "dismiss", place)
		})
	}

	// These have bypassed the split stage, or an earlier key version has refused them.
	for code, c := range map[string]struct {
		file    string
		records int
	}{
		"container.multiple_documents": {testwrap.ZIP(1, invoice(6), invoice(7)), 2},
		"idoc.multiple_documents":      {testwrap.XMLIDocs(1, 2), 2},
		"fatturapa.multiple_invoices":  {fatturaLot(), 2},
		"split.attachments":            {testwrap.ZIP(1, invoice(8), invoice(9), `{"count": 2}`), 3},
	} {
		refused := []kgo.RecordHeader{{Key: split.HeaderRefused, Value: []byte(code)}, {Key: split.HeaderSHA256, Value: fmt.Appendf(nil, "%x", sha256.Sum256([]byte(c.file)))}}
		place := d.send(message{Key: "acme:sftp", Value: []byte(c.file), Headers: refused})
		d.followAdvice(place, code, "redrive", c.records, func() {
			d.decide(1, "release", place, "--as-is")
			d.decide(0, "redrive", place)
		})
	}

	d.followAdviceForAWholeBatch()

	place := d.upload("globex/file", twoOrders(30, 3, ""))[0].Place
	d.followAdvice(place, "split.incomplete", "lenient: true", 2, func() {
		d.f.term(t)
		d.edit(t, "lenient: false", "lenient: true")
		d.command(t, nil, "config", "activate")
		d.run()
		d.decide(0, "redrive", place)
	})

	require.Empty(t, d.openItems())
	overlapping := d.upload("globex/file", twoOrders(31, 2, ""))
	require.Equal(t, []string{"SEEN", "NEW"}, []string{overlapping[0].Verdict, overlapping[1].Verdict}, "the flow still splits")
}
