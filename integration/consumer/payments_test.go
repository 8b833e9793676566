package consumer

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/testwrap"
)

//suite:full
func TestAChangedPaymentIsReleasedOnlyAlone(t *testing.T) {
	t.Parallel()
	h := initBatchHub(t, "--split")
	h.start(t)
	changed := func(first, second string, headers ...string) string {
		h.send(t, h.intake, []byte(first), headers...)
		h.send(t, h.intake, []byte(second), headers...)
		return placeOf(h.expect(t, "NEW", "DRIFT")[1])
	}
	edifact := func(kind, number string, amount int) string {
		return fmt.Sprintf("UNB+UNOC:3+A+B+261102:0800+1'UNH+1+%s:D:96A:UN'BGM+452+%s+9'MOA+9:%d'UNT+4+1'UNZ+1+1'", kind, number, amount)
	}
	pain := func(run int, amount string) string {
		return strings.Replace(testwrap.Pain(run, "DE89370400440532013000"), "<CdtrAcct>", "<Amt>"+amount+"</Amt><CdtrAcct>", 1)
	}

	payments := []string{
		changed(edifact("PAYMUL", "7", 1), edifact("PAYMUL", "7", 2)),
		changed(edifact("PAYORD", "", 1), edifact("PAYORD", "", 2)),
		changed(edifact("DIRDEB", "", 1), edifact("DIRDEB", "", 2), "dedup-key", "debits"),
		changed(pain(1, "1"), pain(2, "2"), "dedup-key", "run"),
	}
	advice := changed(edifact("REMADV", "7", 1), edifact("REMADV", "7", 2))

	said := h.fails(t, append([]string{"release", advice, "--reason=all of them", h.server()}, payments...)...)
	require.Equal(t, len(payments), strings.Count(said, "changed payment file"), said)
	require.Contains(t, string(h.expect(t, "RELEASED")[0].Value), "REMADV")

	h.run(t, "release", payments[0], "--reason=the bank has stopped the first", h.server())
	require.Contains(t, string(h.expect(t, "RELEASED")[0].Value), "PAYMUL")
}
