//go:build long

package integration

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// TestSlotTakenMeanwhile: while the connection is gone another gets the lock. The
// filter opens its sessions again under the next slot, and a second process works
// under the first.
func TestSlotTakenMeanwhile(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	b := newBundle(t, setup{})
	f := b.start(t, 0, expiresSoon(auto...)...)
	l := b.startLoad(t, rng, "m", 8)
	l.passMore(t, 200)
	let := b.takeNext(t, 0)
	require.True(t, ask[bool](t, b, `select pg_terminate_backend(pid) `+slotLock))
	f.awaitSlot(t, 1)
	b.awaitSQL(t, `select count(*) > 0 from pg_stat_activity where datname = current_database() and application_name ~ '^dedup slot 1 rules [0-9a-f]+$'`)
	l.passMore(t, 200)
	let()
	g := b.start(t, 1, expiresSoon(auto...)...)
	require.Zero(t, g.where(t).Slot)
	l.passMore(t, 200)
	f.awaitReady(t)
	l.end(t)
	b.produce(t, b.markers("last")...)
	b.check(t)
	f.term(t)
	g.term(t)
	b.checkStopped(t)
}

// TestSlotOfAFrozenProcess: a process stands still with its work in hand, and the
// server ends the connection of its lock, as it does when a machine does not
// answer. Another takes its slot, its names and its partitions. When the first
// goes on there are two of one slot: it is fenced and takes another, and does not
// end.
func TestSlotOfAFrozenProcess(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	b := newBundle(t, setup{})
	f := b.start(t, 0, append(auto, "DEDUP_PROCESSOR_BATCH_RECORDS=50")...)
	l := b.startLoad(t, rng, "f", 8)
	l.passMore(t, 200)
	f.freeze(t)
	require.True(t, ask[bool](t, b, `select pg_terminate_backend(pid) `+slotLock))
	g := b.start(t, 1, auto...)
	require.Zero(t, g.where(t).Slot, "the slot of the one that stands still")
	l.passMore(t, 200)
	f.thaw(t)
	f.awaitSlot(t, 1)
	f.awaitReady(t)
	l.passMore(t, 200)
	require.Zero(t, g.where(t).Slot)
	l.end(t)
	b.produce(t, b.markers("last")...)
	b.check(t)
	f.term(t)
	g.term(t)
	b.checkStopped(t)
}

// TestSlotBesideANumber: a process that was started with a number does not go by
// the locks. Whoever has its slot by a lock leaves it to the other.
func TestSlotBesideANumber(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	b := newBundle(t, setup{})
	f := b.start(t, 0, auto...)
	l := b.startLoad(t, rng, "n", 8)
	l.passMore(t, 200)
	g := b.start(t, 0)
	f.awaitSlot(t, 1)
	f.awaitReady(t)
	l.passMore(t, 200)
	l.end(t)
	b.produce(t, b.markers("last")...)
	b.check(t)
	f.term(t)
	g.term(t)
	b.checkStopped(t)
}
