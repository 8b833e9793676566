//go:build long

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The backup has no position for the raw topic, and the group's offsets say nothing either.
func TestRestoreToBeforeTheRawTopic(t *testing.T) {
	t.Parallel()
	for name, reset := range map[string]func(*testing.T, *bundle){
		"to earliest": func(t *testing.T, b *bundle) { b.setOffsets(t, func(int64) int64 { return 0 }) },
		"to latest":   func(t *testing.T, b *bundle) { b.setOffsets(t, func(was int64) int64 { return was + 50 }) },
		"deleted":     func(t *testing.T, b *bundle) { b.deleteOffsets(t) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, pg := bundleOnOwnPostgres(t, setup{Partitions: 1})
			b.takeOutputs(t, b.duplicates, 0) // as in any hub that is older than its retention
			backup := b.copyData(t, pg)
			b.produce(t, orders("acme:edifact", 0, 100)...)
			f := b.start(t, 0, oneSession)
			b.awaitDrained(t)
			f.term(t)
			b.vacate(t)
			b.produce(t, distinctOrders("waiting", 50)...)
			b.putBack(t, pg, backup)
			reset(t, b)

			b.produce(t, in0(order("acme:edifact", "0", 5)))
			b.start(t, 0, oneSession)
			b.awaitDrained(t)
			b.requireClean(t, 150)
			require.Len(t, b.committedIn(t, b.duplicates), 101)
			require.Zero(t, b.sumOf(t, `select count(*) from dedup_gap`))
		})
	}
}
