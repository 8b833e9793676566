package consumer

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
)

// These tests import files that the hub has delivered before their type was declared.

const revisedOrderType = "{name: order, members: order, class: versions, number: /order, change: /revision, ignore: /at}"

// underBothFormats runs a test for a hub that knew such a file by its contents, and for one that had
// only its transport ID.
func underBothFormats(t *testing.T, test func(t *testing.T, h *typesHub)) {
	t.Helper()
	for _, formats := range []string{"all", "known"} {
		t.Run(formats, func(t *testing.T) {
			t.Parallel()
			test(t, newTypesHub(t, formats))
		})
	}
}

// importFiles imports files over another channel than they came.
func (h *lifeHub) importFiles(files ...string) (said string) {
	for i, file := range files {
		dir := filepath.Dir(savedFile(h.t, fmt.Sprint(i), file))
		said += h.command("import", "--documents", dir, "--scope", "acme:sftp", "--reason", "history")
	}
	return said
}

// act runs an operator's command for the record of an output.
func (h *lifeHub) act(command string, output map[string]string) {
	h.command(command, output["dedup-origin"], "--reason", "test", "--server", h.filter.URL)
}

// deliver expects a file in clean, and returns its headers.
func (h *typesHub) deliver(file, messageID string) map[string]string {
	h.t.Helper()
	h.expect("clean", file, messageID)
	return h.last
}

// release releases the record of an output, and returns the headers that it has in clean.
func (h *typesHub) release(output map[string]string) map[string]string {
	h.act("release", output)
	out := h.next(1)[0]
	require.Equal(h.t, h.id.Clean("edi"), out.Topic)
	return headersOf(out)
}

func (h *lifeHub) countRows(where string) (n int) {
	conn, err := pgx.Connect(h.t.Context(), h.db.AppURL)
	require.NoError(h.t, err)
	defer conn.Close(h.t.Context())

	require.NoError(h.t, conn.QueryRow(h.t.Context(), "select count(*) from "+where).Scan(&n))
	return n
}

//suite:full
func TestAnImportKeepsTheRejectionsOfADeliveredFile(t *testing.T) {
	t.Parallel()
	underBothFormats(t, func(t *testing.T, h *typesHub) {
		bills := make([]string, 5)
		first := make([]map[string]string, len(bills))
		for n := range bills {
			bills[n] = jsonBill(n, 100+n, 1)
			first[n] = h.deliver(bills[n], fmt.Sprint("m", n))
		}
		const rejectedAfter, rejectedBefore, sentAgain, resent, accepted = 0, 1, 2, 3, 4
		for _, n := range []int{rejectedBefore, sentAgain, resent} {
			h.act("reject", first[n])
		}
		h.release(first[sentAgain])
		h.deliver(bills[resent], fmt.Sprint("m", resent))

		h.declare(billType)
		h.importFiles(bills...)
		h.importFiles(bills[accepted])
		require.Equal(t, len(bills), h.countRows("dedup_ledger where alias_of is null"))

		h.act("reject", first[rejectedAfter])
		for _, n := range []int{rejectedAfter, rejectedBefore} {
			h.act("dismiss", first[n])
			again := h.deliver(jsonBill(n, 100+n, 2), fmt.Sprint("n", n))
			require.Equal(t, first[n]["dedup-id"], again["dedup-version-of"])
		}

		for n := range bills {
			h.expect("held", jsonBill(n, 100+n, 3), fmt.Sprint("o", n))
			h.expect("held", bills[n], fmt.Sprint("m", n))
		}
		require.Zero(t, h.countRows("dedup_decision where item_state = 'open'"))
	})
}

//suite:full
func TestACorrectionOfAnImportedFileNamesItsDelivery(t *testing.T) {
	t.Parallel()
	underBothFormats(t, func(t *testing.T, h *typesHub) {
		first := h.deliver(jsonBill(1, 100, 1), "m1")
		h.declare(billType)
		h.importFiles(jsonBill(1, 100, 1))

		h.expect("review", jsonBill(1, 101, 2), "m2")
		require.Contains(t, h.command("diff", h.last["dedup-origin"], "--server", h.filter.URL), "Bank account")
		require.Equal(t, first["dedup-id"], h.release(h.last)["dedup-version-of"])

		t.Log("a replay of the original does not undo the correction")
		for _, topic := range []string{h.id.Raw("edi"), h.id.Clean("edi")} {
			said, err := h.program.Command(t.Context(), "replay", "--topic", topic, "--offsets", "0:0-0", "--new-id", "--reason", "lost")
			require.Contains(t, fmt.Sprint(said, err), "would undo")
		}
		h.expect("held", jsonBill(1, 101, 3), "m3")
	})
}

//suite:full
func TestAnImportKeepsTheReviewItemOfADeliveredFile(t *testing.T) {
	t.Parallel()
	underBothFormats(t, func(t *testing.T, h *typesHub) {
		h.deliver(jsonBill(1, 100, 1), "m1")
		h.expect("review", jsonBill(1, 101, 1), "m1")
		item := h.last

		h.declare(billType)
		h.importFiles(jsonBill(1, 100, 1))
		require.Contains(t, h.command("diff", item["dedup-origin"], "--server", h.filter.URL), "101")

		release := []string{"release", item["dedup-origin"], "--reason", "test", "--server", h.filter.URL}
		if h.formats == "known" { // the item has kept its row in the flow's scope, and the import has made another
			release = append(release, "--again")
		}
		h.command(release...)
		require.Equal(t, h.id.Clean("edi"), h.next(1)[0].Topic)
		require.Zero(t, h.countRows("dedup_sighting where state = 'open'"))
		h.expect("held|review", jsonBill(1, 101, 2), "m3")
	})
}

// A version after the first keeps the row of its file, beside the imported event.
//
//suite:full
func TestARejectedVersionThatWasAlsoImportedNeedsAReview(t *testing.T) {
	t.Parallel()
	const order = `{"order": 1, "count": 1}`
	change := func(at int) string { return fmt.Sprintf(`{"order": 1, "count": 2, "revision": 1, "at": %d}`, at) }
	h := newTypesHub(t, "all")
	h.deliver(order, "m1")
	changed := h.deliver(change(1), "m2")

	h.declare(revisedOrderType)
	h.importFiles(order, change(1))
	h.expect("held", change(2), "m3")

	h.act("reject", changed)
	h.act("dismiss", changed)
	h.expect("review", change(3), "m4")
	h.release(h.last)
	h.expect("held", change(4), "m5")
}

func (h *lifeHub) backUp(name string) *devservices.Database {
	require.NoError(h.t, h.filter.Terminate(h.t.Context()))
	backup := h.copyOf(h.db, h.db.Name+name)
	h.start()
	require.NoError(h.t, h.filter.Ready(h.t.Context()))
	return backup
}

func (h *lifeHub) restoreAndStart(backup *devservices.Database) {
	require.NoError(h.t, h.filter.Terminate(h.t.Context()))
	h.restore(backup)
	h.start()
	require.NoError(h.t, h.filter.Ready(h.t.Context()))
}

//suite:full
func TestAnImportedFileKeepsOneRowThroughARestore(t *testing.T) {
	t.Parallel()
	for _, formats := range []string{"all", "known"} {
		for _, losesImport := range []bool{true, false} {
			t.Run(fmt.Sprint(formats, " loses the import: ", losesImport), func(t *testing.T) {
				t.Parallel()
				restoreAnImport(t, newTypesHub(t, formats), losesImport)
			})
		}
	}
}

func restoreAnImport(t *testing.T, h *typesHub, losesImport bool) {
	t.Helper()
	const repeated, waiting, early = 0, 1, 2
	var backup *devservices.Database
	if losesImport {
		backup = h.backUp("_before")
	}

	bills := make([]string, 3)
	first := make([]map[string]string, len(bills))
	for n := range bills {
		bills[n] = jsonBill(n, 100+n, 1)
		first[n] = h.deliver(bills[n], fmt.Sprint("m", n))
	}
	h.act("reject", first[repeated])
	h.declare(billType)
	h.importFiles(bills...)
	if !losesImport {
		backup = h.backUp("_after")
	}

	h.deliver(jsonBill(repeated, 100+repeated, 2), "n0")
	for _, n := range []int{waiting, early} {
		h.act("reject", first[n])
		h.act("dismiss", first[n])
	}

	h.restoreAndStart(backup)
	h.deliver(bills[early], "n2") // before the import is repeated
	h.importFiles(bills...)

	again := h.deliver(jsonBill(waiting, 100+waiting, 2), "n1")
	require.Equal(t, first[waiting]["dedup-id"], again["dedup-version-of"])
	for n := range bills {
		h.expect("held", jsonBill(n, 100+n, 3), fmt.Sprint("o", n))
	}
	require.Zero(t, h.countRows("dedup_decision where item_state = 'open'"))
}

// An import under the new number must not give a delivery a row that lacks its rejection.
//
//suite:full
func TestARejectionOutlastsACorrectedNumberAndAnImport(t *testing.T) {
	t.Parallel()
	const export = "{name: export, members: [id, no], class: money, ignore: /at, "
	file := func(n, at int) string { return fmt.Sprintf(`{"id": "E-%d", "no": "N-%[1]d", "at": %d}`, n, at) }
	h := newTypesHub(t, "all", export+"number: /id}")
	first, second := h.deliver(file(1, 1), "m1"), h.deliver(file(2, 1), "m2")
	h.declare(export + "number: /no}")

	importInVain := func(file string) {
		dir := filepath.Dir(savedFile(t, "export", file))
		_, err := h.program.Command(t.Context(), "import", "--documents", dir, "--scope", "acme:sftp", "--reason", "history")
		require.ErrorContains(t, err, "not protected")
	}

	t.Log("the archive has another copy than the delivered one")
	importInVain(file(1, 2))
	h.act("reject", first)
	h.act("dismiss", first)
	h.deliver(file(1, 3), "n1")

	t.Log("a restore loses the import")
	backup := h.backUp("_before")
	importInVain(file(2, 1))
	h.act("reject", second)
	h.act("dismiss", second)
	h.restoreAndStart(backup)
	h.deliver(file(2, 3), "n2")
}

//suite:full
func TestAnEqualFileIsAResendOnceItsNumberIsImported(t *testing.T) {
	t.Parallel()
	h := newTypesHub(t, "all")
	first := h.deliver(jsonBill(1, 100, 1), "m1")
	h.expect("review", jsonBill(1, 100, 1), "m2")
	item := h.last

	h.declare(billType)
	h.importFiles(jsonBill(1, 100, 1))
	h.act("reject", first)
	h.deliver(jsonBill(1, 100, 1), "m3")

	said, err := h.program.Command(t.Context(), "release", item["dedup-origin"], "--reason", "test", "--server", h.filter.URL)
	require.Contains(t, fmt.Sprint(said, err), "--again")
	require.Zero(t, h.countRows("dedup_sighting where state = 'open'"))
	h.expect("held", jsonBill(1, 100, 2), "m4")
}
