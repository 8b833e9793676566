//go:build tools && releases

package consumer

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/released"
)

func olderTypesHub(t *testing.T, release released.Release, formats string) *typesHub {
	t.Helper()
	path, err := release.Program(t.Context())
	require.NoError(t, err)

	h := &typesHub{lifeHub: &lifeHub{t: t, items: map[int64]bool{}}, formats: formats}
	h.install(path)
	return h
}

func TestAPaymentThatWasRejectedUnder070PassesAfterItsImport(t *testing.T) {
	t.Parallel()
	sample, err := os.ReadFile("../../internal/keys/rules/testdata/types/pain.001.xml")
	require.NoError(t, err)
	payment := string(sample)

	h := olderTypesHub(t, released.V070, "known")
	h.start()
	require.NoError(t, h.filter.Ready(t.Context()))
	first := h.deliver(payment, "m1")
	h.act("reject", first)
	require.NoError(t, h.filter.Terminate(t.Context()))

	h.upgrade()
	h.activate()
	h.start()
	h.importFiles(payment)

	again := h.deliver(strings.ReplaceAll(payment, "09:30", "10:30"), "m2")
	require.Equal(t, first["dedup-id"], again["dedup-version-of"])
	h.expect("held", payment, "m1")
	h.expect("held", payment, "m3")
}

// The import of release 0.8.0 has made a second row for each file.
func TestARejectedFileThat080HasImportedNeedsAReview(t *testing.T) {
	t.Parallel()
	for _, formats := range []string{"all", "known"} {
		t.Run(formats, func(t *testing.T) {
			t.Parallel()
			const dismissed, later, sentAgain, accepted = 0, 1, 2, 3
			h := olderTypesHub(t, released.V080, formats)
			h.declare()
			bills := make([]string, 4)
			first := make([]map[string]string, len(bills))
			for n := range bills {
				bills[n] = jsonBill(n, 100+n, 1)
				first[n] = h.deliver(bills[n], fmt.Sprint("m", n))
			}
			require.NoError(t, h.filter.Terminate(t.Context()))
			h.filter = nil
			h.declare(billType)
			h.importFiles(bills...)
			h.act("reject", first[dismissed])
			h.act("dismiss", first[dismissed])
			require.NoError(t, h.filter.Terminate(t.Context()))

			h.upgrade()
			h.filter = nil
			h.declare(billType)
			h.importFiles(bills...)
			h.act("reject", first[later])
			h.act("reject", first[sentAgain])

			for _, n := range []int{dismissed, later} {
				h.expect("review", jsonBill(n, 100+n, 2), fmt.Sprint("n", n))
				h.release(h.last)
			}

			t.Log("of two items for one document, only one can be sent")
			h.expect("review", jsonBill(sentAgain, 100+sentAgain, 2), "n2")
			h.release(first[sentAgain])
			for _, item := range []map[string]string{h.last, first[later]} {
				_, err := h.program.Command(t.Context(), "release", item["dedup-origin"], "--reason", "test", "--server", h.filter.URL)
				require.ErrorContains(t, err, "--again")
			}

			for _, n := range []int{dismissed, later, sentAgain, accepted} {
				h.expect("held", jsonBill(n, 100+n, 3), fmt.Sprint("o", n))
			}
			h.expect("held", bills[dismissed], "o4")
		})
	}
}
