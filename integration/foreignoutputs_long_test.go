//go:build long

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The backup predates the new topic's position, so recovery reads the outputs of
// both topics from their start.
func TestRestoreAfterRecreatedTopic(t *testing.T) {
	t.Parallel()
	for name, legacy := range map[string]bool{"with topic ID": false, "without": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b, pg := bundleOnOwnPostgres(t, setup{Partitions: 1})
			b.produce(t, orders("acme:edifact", 0, 100)...)
			f := b.start(t, 0, oneSession)
			b.awaitDrained(t)
			f.term(t)
			backup := b.copyData(t, pg)
			b.recreate(t, b.raw[0])
			b.produce(t, append(distinctOrders("new", 10), distinctOrders("new", 200)...)...)
			f = b.start(t, 0, oneSession)
			b.awaitDrained(t)
			f.term(t)
			if legacy {
				old := withoutTopicID(b.committedIn(t, b.duplicates))
				b.recreate(t, b.duplicates)
				b.copyIn(t, old, true)
			}
			b.putBack(t, pg, backup)
			b.produce(t, distinctOrders("new", 200)...)
			b.start(t, 0, oneSession)
			b.awaitDrained(t)
			b.requireClean(t, 100+200)
			require.Zero(t, b.sumOf(t, `select count(*) from dedup_gap`), "gaps")
			require.EqualValues(t, 100+10+200, b.sumOf(t, `select count(*) from dedup_sighting`), "duplicate events")
		})
	}
}
