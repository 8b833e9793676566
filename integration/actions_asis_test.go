package integration

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/dev/testwrap"
	"dedupledger/topics"
)

func facturaeLot() string {
	const invoice = "<Invoice><InvoiceHeader><InvoiceNumber>%d</InvoiceNumber></InvoiceHeader></Invoice>"
	return "<Facturae><Parties><SellerParty><TaxIdentification><TaxIdentificationNumber>B1</TaxIdentificationNumber></TaxIdentification>" +
		"</SellerParty></Parties><Invoices>" + fmt.Sprintf(invoice+invoice, 1, 2) + "</Invoices></Facturae>"
}

//suite:full
func TestReleaseAsIs(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	archive, lot := testwrap.SevenZip(), facturaeLot()
	sent := d.upload("globex/a.7z", archive, "globex/b.7z", archive, "globex/lot.xml", lot,
		"globex/cut.7z", archive[:60], "globex/cut.xml", lot[:len(lot)-20], "globex/cut.edi", sampleInvoice(t, 1)[:90],
		"globex/cut.7z.gz", testwrap.Gzip(1, archive[:60]), "globex/damaged.zip", testwrap.ZIP(1, archive, testwrap.ZIP(1, "a")[:40]))
	first := sent[0].Place

	unsplit := testwrap.ZIP(1, sampleInvoice(t, 2), sampleInvoice(t, 3))
	for place, cause := range map[string]string{
		sent[3].Place: "cut off",
		sent[6].Place: "cut off",
		sent[7].Place: "cut off",
		sent[4].Place: "xml.not_well_formed",
		sent[5].Place: "edifact.no_unz",
		d.send(message{Key: "no scope", Value: []byte(archive)}):  topics.CodeScopeMalformed,
		d.send(message{Key: "acme:sftp", Value: []byte(unsplit)}): "redrive it",
	} {
		require.Contains(t, d.decide(1, "release", place, "--as-is"), cause)
	}
	require.Contains(t, d.decide(1, "release", first), "--as-is")
	require.Contains(t, d.as("beta", 1, "release", first, "--as-is", "--reason=mine"), client.CodeNotFound)
	d.shows("neither checked nor remembered", "release", first, "--as-is", "--dry-run")
	require.Empty(t, d.received())

	require.Contains(t, d.decide(0, "release", first, sent[2].Place, "--as-is"), "neither checked nor remembered")
	require.Contains(t, d.decide(0, "release", first, "--as-is"), "already released")
	require.Contains(t, d.decide(1, "release", sent[1].Place, "--as-is"), "--again")
	require.Contains(t, d.decide(1, "redrive", first), "already sent")
	require.Equal(t, []string{archive, lot}, d.received())
	require.Len(t, d.openItems(), 7, "the refused ones")
	require.Equal(t, 2, ask[int](t, d.bundle, "select count(*) from dedup_action where (kind, actor, detail->>'asIs') = ('release', 'maria', 'true')"))
	require.NotContains(t, d.try(t, nil, "doctor").stdout, "imports", "the tenant's only rows are those of its releases")
	d.shows("released it", "explain", first)
	d.shows("a.7z", "explain", first, "-o", "html")

	rec := d.committed(t, d.clean[0])[0]
	out, err := topics.ReadOutput(rec)
	require.NoError(t, err)
	require.True(t, out.Released)
	require.Equal(t, "globex", header(rec, topics.HeaderSender))

	t.Log("it can be replayed, rejected and sent again, like any delivery")
	d.decide(0, "replay", "--topic", d.raw[0], "--offsets=0:0-0")
	d.decide(0, "reject", d.clean[0]+"/0/0")
	d.decide(0, "release", first)
	require.Equal(t, []string{archive, lot, archive, archive}, d.received())
	require.Len(t, d.openItems(), 7)
}

// Viewers repair wrong offsets, so the partner would only send the same file again.
//
//suite:full
func TestAPDFThatTheHubCannotReadIsReleasedUnlessItIsCutOff(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	pdf := strings.Replace(testwrap.FacturX(1, testwrap.Invoice(1, "DE1")), "\n", "\n% moves every object\n", 1)
	mail, cut := testwrap.Mail(1, "", pdf), pdf[:len(pdf)-20]
	sent := d.upload("globex/a.pdf", pdf, "globex/a.eml", mail, "globex/cut.pdf", cut,
		"globex/cut.eml", testwrap.Mail(1, "", cut), "globex/cut.pdf.gz", testwrap.Gzip(1, cut))

	d.shows("as-is", "explain", sent[0].Place)
	for _, file := range sent[2:] {
		require.Contains(t, d.decide(1, "release", file.Place, "--as-is"), "cut off")
	}
	d.decide(0, "release", sent[0].Place, sent[1].Place, "--as-is")
	require.Equal(t, []string{pdf, mail}, d.received())
}

//suite:full
func TestAFileThatIsTooLargeForTheWatcherGetsAnItem(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	w := &watched{bundle: d.bundle, in: t.TempDir(), done: t.TempDir(), scope: "acme:sftp"}
	require.NoError(t, w.upload(t, "globex/catalogue.xml", "").Truncate(40<<20))
	w.watch(t, w.brokers[0], "--sender={1}")
	failed := w.awaitFiles(t, "failed/*/globex/*", 1)[0]
	d.awaitSQL(t, "select exists (select from dedup_event)")

	require.Regexp(t, `globex .*too large.*40\.0 MiB.*catalogue\.xml`, d.as("maria", 0, "review"))
	require.NoError(t, os.WriteFile(failed, []byte("<Catalogue/>"), 0o600))
	require.NoError(t, os.Rename(failed, w.in+"/globex/catalogue.xml"))
	awaitCleanRecords(t, d.bundle, 1)

	place := d.openItems()[0].Place
	require.Regexp(t, `(?s)40\.0 MiB.*topics.max_record_bytes`, d.as("maria", 0, "explain", place))
	require.Contains(t, d.decide(1, "release", place, "--as-is"), topics.CodeFileTooLarge)
	require.Contains(t, d.decide(1, "redrive", place), topics.CodeFileTooLarge)
	d.decide(0, "dismiss", place)
	require.Equal(t, []string{"<Catalogue/>"}, d.received())
}
