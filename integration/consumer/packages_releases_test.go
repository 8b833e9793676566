//go:build tools && releases

package consumer

import (
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/program"
	"dedupledger/internal/dev/released"
	"dedupledger/internal/dev/testwrap"
)

func TestThePackagesOfRelease080AreStillHeld(t *testing.T) {
	t.Parallel()
	old, err := released.V080.Program(t.Context())
	require.NoError(t, err)
	h := initBatchHubOf(t, old)
	h.start(t)

	italianPDF := testwrap.FacturX(1, testwrap.InvoiceOf(testwrap.ItalianSeller, 3, "A"))
	stored := func(n int) []string {
		return []string{
			testwrap.Mail(n, "Attached.", invoiceNumber(1), "our terms"),
			testwrap.Mail(n, "Attached.", testwrap.XMLIDocs(1)),
			testwrap.ZIP(n, invoiceNumber(2), testwrap.FacturX(1, testwrap.Invoice(2, "another"))), // version 7 splits it
			testwrap.Mail(n, "Attached.", testwrap.ItalianInvoice(3, "A"), italianPDF),             // version 6 splits it
		}
	}
	h.receives(t, stored(1)...)
	h.expect(t, "NEW", "NEW", "NEW", "NEW", "NEW")
	require.NoError(t, h.filter.Terminate(t.Context()))

	t.Log("until its activation, the hub splits and refuses as before")
	h.Path, err = program.Path()
	require.NoError(t, err)
	require.NoError(t, h.Migrate(t.Context(), h.owner))
	h.start(t)
	h.receives(t, testwrap.ZIP(1, invoiceNumber(4), invoiceNumber(5), "a;b"), testwrap.Mail(1, "", string(edifactBatch(1, "1=1", "2=1")), "c;d"))
	refused := h.expect(t, "split.attachments", "split.attachments")

	require.NoError(t, h.filter.Terminate(t.Context()))
	require.Contains(t, h.run(t, "config", "activate", "--reason=version 7"), "split-beside")
	h.start(t)
	h.receives(t, stored(2)...)
	h.expect(t, "SEEN", "SEEN", "SEEN", "SEEN", "SEEN")
	for _, letter := range refused {
		h.run(t, "redrive", placeOf(letter), "--reason=split it", h.server())
		h.expect(t, "NEW", "NEW", "NEW")
	}

	t.Log("a changed copy of an old row is released once")
	changed := func(n int) string { return testwrap.Mail(n, "Corrected.", testwrap.Invoice(1, "B"), "our terms") }
	h.receives(t, changed(3))
	h.run(t, "release", placeOf(h.expect(t, "DRIFT")[0]), "--reason=confirmed", h.server())
	h.expect(t, "RELEASED")
	h.receives(t, changed(4))
	require.Equal(t, "drift.repeated", headerText(h.expect(t, "DRIFT")[0], "dedup-reason"))
}
