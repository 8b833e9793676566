//go:build long

package integration

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/devservices"
	"dedupledger/topics/acl"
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

// TestSlotsAtOnceOneKilled: two processes at the default start at once and get
// 0 and 1; one is killed, and a third takes its slot and with it its partitions,
// without the other's noticing.
func TestSlotsAtOnceOneKilled(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	b := newBundle(t, setup{Topics: []string{"as2", "as4"}, Partitions: 4})
	f, g := b.launch(t, 0, auto...), b.launch(t, 1, auto...)
	places := awaitPlaces(t, 4, f, g)
	one, other := places[0], places[1]
	t.Logf("started at once: slot %d with %v, slot %d with %v", one.Slot, one.Running, other.Slot, other.Running)
	require.ElementsMatch(t, []int{0, 1}, []int{one.Slot, other.Slot})

	l := b.startLoad(t, rng, "s", 8)
	l.passMore(t, 500)
	undisturbed := g.rebalances(t)
	f.kill(t)
	killed := time.Now()
	h := b.launch(t, 2, auto...)
	third := h.awaitPlace(t, 4)
	t.Logf("slot %d killed; %s later the third process, with slot %d, consumes %v", one.Slot, time.Since(killed).Round(time.Millisecond), third.Slot, third.Running)
	require.Equal(t, one, third, "slot and partitions of the killed one")
	l.passMore(t, 500)
	require.Equal(t, other, g.awaitPlace(t, 4))
	require.InDelta(t, undisturbed, g.rebalances(t), 0, "rebalances that the other saw")
	l.end(t)
	b.produce(t, b.markers("last")...)
	b.check(t)
	g.term(t)
	h.term(t)
	b.checkStopped(t)
}

// TestRightsOfTheNextSlot: after the slot has moved, the rights that are looked
// after are those of the transactional ids in use now.
func TestRightsOfTheNextSlot(t *testing.T) {
	t.Parallel()
	b := restrictedBundle(t, setup{Partitions: 1})
	b.allow(t, devservices.UserFilter, b.namedRights()...)
	f := b.start(t, 0, expiresSoon(auto...)...)
	let := b.takeNext(t, 0)
	require.True(t, ask[bool](t, b, `select pg_terminate_backend(pid) `+slotLock))
	f.awaitSlot(t, 1)
	f.awaitReady(t)
	let()
	all := acl.Member(b.group)[1]
	of := func(slot int) acl.Entry {
		r := all
		r.Name = acl.Prefix(fmt.Sprintf("%s-%d-", b.group, slot))
		return r
	}
	// Nothing is asked of an idle filter: only the look finds it.
	b.allow(t, devservices.UserFilter, of(0))
	b.revoke(t, all)
	f.awaitReason(t, "lacks "+all.String())
	b.allow(t, devservices.UserFilter, of(1))
	b.revoke(t, of(0))
	f.awaitReady(t)
	b.produce(t, orders("acme:edifact", 0, 5)...)
	b.check(t)
	f.term(t)
	b.checkStopped(t)
}
