//go:build long

package integration

import (
	"testing"
)

// TestInABatch: what becomes of a batch whose filter is killed or frozen between
// its registration and its commit. The tests share a broker that can stop a
// filter at a moment.
func TestInABatch(t *testing.T) {
	t.Parallel()
	k := proxiedKafka(t)
	for name, moment := range map[string]int16{
		"killed, registered": beforeProduce,
		"killed, produced":   beforeOffsets,
		"killed, offsets in": beforeEnd,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBundle(t, setup{Partitions: 2, Kafka: k.addr()})
			b.killedAt(t, k, moment)
			f := b.start(t, 0)
			b.produce(t, b.everywhere("c", 5)...)
			b.checkHandled(t)
			f.term(t)
			b.checkStopped(t)
		})
	}
	for name, r := range resets {
		t.Run("killed, then reset "+name, func(t *testing.T) {
			t.Parallel()
			b := newBundle(t, setup{Partitions: 2, Kafka: k.addr()})
			b.killedAt(t, k, beforeEnd)
			b.goesOnBehind(t, r, r.told)
		})
	}
	t.Run("killed, then PostgreSQL put back", func(t *testing.T) {
		t.Parallel()
		killedAndPutBack(t, k)
	})
	for name, moment := range map[string]int16{
		"registered": beforeProduce,
		"produced":   beforeOffsets,
		"offsets in": beforeEnd,
	} {
		t.Run("frozen and replaced, "+name, func(t *testing.T) {
			t.Parallel()
			frozenAndReplaced(t, k, moment)
		})
	}
	t.Run("resent meanwhile", func(t *testing.T) {
		t.Parallel()
		resentMeanwhile(t, k)
	})
}
