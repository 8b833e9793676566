//go:build tools && releases

package consumer

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"

	"dedupledger/internal/dev/released"
	"dedupledger/internal/dev/rig"
	"dedupledger/internal/dev/testwrap"
)

// splittingHubOf returns a running hub of a release, and a function that moves it to the newest key version.
func splittingHubOf(t *testing.T, release released.Release, more rig.Settings) (h *batchHub, upgrade func()) {
	t.Helper()
	old, err := release.Program(t.Context())
	require.NoError(t, err)
	life := &lifeHub{t: t}
	life.install(old)
	c := life.config()
	c.Settings["topics.intake"] = "'intake.{raw}'"
	maps.Copy(c.Settings, more)
	require.NoError(t, c.Write(life.program.Config))
	life.command("topics", "ensure")

	h = &batchHub{id: life.id, Program: life.program, intake: "intake." + life.id.Raw("edi"), kafka: life.kafka, reader: life.kafka}
	t.Cleanup(func() {
		_, err := kadm.NewClient(h.kafka).DeleteTopics(context.WithoutCancel(t.Context()), h.intake)
		require.NoError(t, err)
	})
	h.start(t)

	return h, func() {
		require.NoError(t, h.filter.Terminate(t.Context()))
		life.upgrade()
		life.activate()
		h.Program = life.program
		h.start(t)
	}
}

func TestWhat080HeldIsStillHeldOnceVersion7ReadsIt(t *testing.T) {
	t.Parallel()
	h, upgrade := splittingHubOf(t, released.V080, nil)
	send := func(flow string, firstID int, files ...string) {
		for i, file := range files {
			rec := transmission{flow, firstID + i, file}.record()
			rec.Topic = h.intake
			require.NoError(t, h.kafka.ProduceSync(t.Context(), rec).FirstErr())
		}
	}
	read := []string{
		testwrap.Pain(1, "A"), testwrap.NACHA(1, 5), testwrap.IDocInvoice("", "A"), testwrap.FlatIDocs("\n", 0),
		testwrap.AppHdr(1, testwrap.Pain(2, "B")), "PK00" + testwrap.ZIP(1, invoiceNumber(1)),
		testwrap.ZIP(1, testwrap.NACHA(1, 6), testwrap.NACHA(1, 7)), testwrap.AppHdr(1, testwrap.Pain(3, "C"), testwrap.Pain(4, "D")),
		"PK00" + testwrap.ZIP(1, invoiceNumber(2), invoiceNumber(3)), testwrap.ZIP(1, invoiceNumber(4), testwrap.NACHA(1, 8)),
	}
	knownByID := []string{
		testwrap.Tar(1, invoiceNumber(5)), testwrap.Tar(1, invoiceNumber(6), invoiceNumber(7)), testwrap.Tar(1, "item;1"),
		testwrap.Compressed(1, invoiceNumber(8)), testwrap.Compressed(1, string(edifactBatch(1, "A", "B"))), testwrap.Compressed(1, "item;2"),
		testwrap.PDFWith(1, invoiceNumber(9)), testwrap.Compressed(1, testwrap.Lot(3, 4)),
	}
	sendAll := func(want string) {
		all := slices.Concat(knownByID, read)
		send("as2", 0, all...)
		h.expect(t, slices.Repeat([]string{want}, len(all))...)
	}
	sendAll("NEW")
	send("sftp", 100, testwrap.Lot(1, 2))
	lot := h.expect(t, "fatturapa.multiple_invoices")[0]

	upgrade()
	t.Log("retries")
	sendAll("SEEN")

	t.Log("copies on another channel")
	send("sftp", 200, read...)
	for i, out := range h.next(t, len(read)) {
		require.Equal(t, h.id.Duplicates(), out.Topic, i)
	}

	t.Log("a payment file with a new message ID, and an old file in a new wrapper")
	send("sftp", 300, strings.ReplaceAll(read[0], "RUN-1", "RUN-9"), testwrap.Tar(1, read[1]), testwrap.Compressed(1, read[2]))
	h.expect(t, "DRIFT", "SEEN", "SEEN")

	t.Log("what only version 7 notices")
	send("sftp", 400, testwrap.Pain(5, "DE57999999990000041001"), testwrap.Pain(6, "DE57999999990000041001"))
	h.expect(t, "NEW", "DRIFT")
	send("sftp", 500, testwrap.NACHA(1, 12), testwrap.NACHA(2, 12), testwrap.AppHdr(2, testwrap.Pain(5, "DE67999999990000077002")))
	changed := h.expect(t, "NEW", "DRIFT", "DRIFT")[2]
	require.Contains(t, h.run(t, "diff", placeOf(changed), h.server()), "Bank account changed")
	h.run(t, "redrive", placeOf(lot), "--reason=split it", h.server())
	h.expect(t, "NEW", "NEW")
}
