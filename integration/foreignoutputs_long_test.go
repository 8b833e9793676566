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

// Outputs of the previous topic arrive after the position was created and before
// the first commit, so recovery reads them.
func TestRecoveryIgnoresMirroredOutputs(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ legacy, sameRaw bool }{
		"with topic ID": {}, "without": {legacy: true}, "without, and raw is mirrored too": {legacy: true, sameRaw: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBundle(t, setup{Partitions: 1})
			b.produce(t, append(orders("acme:edifact", 0, 100), cutOrder("acme:edifact", "cut"))...)
			f := b.start(t, 0, oneSession)
			b.awaitDrained(t)
			f.term(t)
			raw, old := b.committedIn(t, b.raw...), b.committedIn(t, b.duplicates, b.deadLetter)
			b.recreate(t, b.raw[0])
			b.start(t, 0, oneSession).kill(t)
			if c.legacy {
				old = withoutTopicID(old)
			}
			b.copyIn(t, old, true)
			if c.sameRaw {
				b.copyIn(t, raw, false)
			}
			b.produce(t, distinctOrders("new", 300)...)
			b.start(t, 0, oneSession)
			b.awaitDrained(t)
			b.requireClean(t, 100+300)
			require.Zero(t, b.sumOf(t, `select count(*) from dedup_gap`), "gaps")
		})
	}
}
