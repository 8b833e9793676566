//go:build tools && releases

package integration

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/released"
)

// The release held a tombstone, and the row exists again. Its repeat must not pass under the new keys.
func TestAChangeStreamMovesToKeyVersion4(t *testing.T) {
	t.Parallel()
	b := newReleasedBundle(t, released.V040, setup{Partitions: 2, Flows: changeStreamRule})
	send := func(records ...*kgo.Record) {
		for _, r := range records {
			r.Topic, r.Key = b.raw[0], []byte("shop:orders")
		}
		b.copyIn(t, records, false)
		b.awaitDrained(t)
	}
	old := b.startReleased(t, released.V040, 0)
	send(rowChange("d", 10, 0, 1), tombstone(), rowChange("c", 20, 1, 1), rowChange("d", 10, 0, 2))
	old.term(t)
	b.upgrade(t)
	b.command(t, nil, "config", "activate")
	b.start(t, 0, patient)
	send(tombstone(), rowChange("c", 20, 1, 2), rowChange("d", 10, 0, 3), tombstone(), rowChange("c", 20, 1, 3))
	b.requireClean(t, 2)
	send(rowChange("d", 30, 0, 3), tombstone(), rowChange("d", 30, 0, 4), tombstone())
	b.requireClean(t, 4)
}
