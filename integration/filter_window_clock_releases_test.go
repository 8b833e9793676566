//go:build tools && releases

package integration

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/released"
)

// Every report that the release has accepted is sent again after the move, on another partition.
func TestAReleasedLedgerMovesToTheRecordClock(t *testing.T) {
	t.Parallel()
	b := newReleasedBundle(t, released.V030, setup{Partitions: 2, Flows: ledgerClockRule})
	old, since := b.startReleased(t, released.V030, 0), time.Now().Add(-5*time.Hour)
	b.copyIn(t, b.hourlyReports(since, 0), false)
	b.awaitDrained(t)
	old.term(t)
	b.upgrade(t)
	// Half of the rows have expired on the ledger's clock.
	b.asOwner(t, `select dedup_month(now() - interval '2h'); update dedup_ledger set first_seen_at = first_seen_at - interval '1h', expires_at = expires_at - interval '1h' where key like '%1_'`)

	(&operated{bundle: b}).edit(t, "window: 10m", "window: 10m, window_clock: record")
	var resends []*kgo.Record
	for device := range 20 {
		resends = append(resends, b.report(device, device+1, since.Add(5*time.Minute)))
	}
	b.copyIn(t, slices.Concat(resends, b.hourlyReports(since, 1)), false)
	b.start(t, 0, patient)
	b.awaitDrained(t)
	b.requireClean(t, 40)
}
