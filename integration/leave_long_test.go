//go:build long

package integration

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestRollingRestart: three processes are restarted one after the other under
// load. What is measured is told, not judged; the laws are.
func TestRollingRestart(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	b := newBundle(t, setup{Topics: []string{"as2", "as4"}, Partitions: 6})
	var fs []*filter
	for i := range 3 {
		fs = append(fs, b.launch(t, i, auto...))
	}
	awaitPlaces(t, 4, fs...)
	m := b.measure(t)
	l := b.startLoad(t, rng, "o", 8)
	l.passMore(t, 500)
	began := time.Now()
	for i := range fs {
		at := fs[i].awaitPlace(t, 4)
		fs[i].term(t)
		fs[i] = b.launch(t, i, auto...)
		require.Equal(t, at, fs[i].awaitPlace(t, 4), "slot and partitions of process %d", i)
		l.passMore(t, 500)
	}
	ended := time.Now()
	l.end(t)
	b.produce(t, b.markers("last")...)
	b.check(t)
	for at, longest := range m.pauses(t, b.books(), began, ended) {
		t.Logf("rolling restart: longest wait of a record of %s/%d: %s", at.Topic, at.Partition, longest.Round(time.Millisecond))
	}
	for _, f := range fs {
		f.term(t)
	}
	b.checkStopped(t)
}

// TestDynamicMembersLeave: without static membership each stop leaves.
func TestDynamicMembersLeave(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	b := newBundle(t, setup{})
	dynamic := slices.Concat(auto, []string{"DEDUP_PROCESSOR_STATIC_MEMBERSHIP=false"})
	f, g := b.start(t, 0, dynamic...), b.start(t, 1, dynamic...)
	f.awaitPartitions(t, 2)
	l := b.startLoad(t, rng, "y", 8)
	l.passMore(t, 300)
	g.term(t)
	f.awaitPartitions(t, 4)
	l.passMore(t, 300)
	l.end(t)
	b.check(t)
	f.term(t)
	b.checkStopped(t)
}

// TestRestartStays: a process that is stopped and started again has its slot and
// its partitions; the other sees no rebalance, and no member leaves meanwhile.
func TestRestartStays(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	b := newBundle(t, setup{Topics: []string{"as2", "as4"}, Partitions: 4})
	f, g := b.start(t, 0, auto...), b.start(t, 1, auto...)
	awaitPlaces(t, 4, f, g)
	l := b.startLoad(t, rng, "r", 8)
	l.passMore(t, 300)
	mine, other, undisturbed, members := f.awaitPlace(t, 4), g.awaitPlace(t, 4), g.rebalances(t), b.instances(t)
	f.term(t)
	stopped := time.Now()
	require.Equal(t, members, b.instances(t), "a stop that is half a restart leaves nothing")
	f = b.launch(t, 0, auto...)
	f.awaitPartitions(t, 4)
	t.Logf("%s after its stop the process has its partitions again", time.Since(stopped).Round(time.Millisecond))
	l.passMore(t, 300)
	require.Equal(t, mine, f.awaitPlace(t, 4))
	require.Equal(t, other, g.awaitPlace(t, 4))
	require.Equal(t, members, b.instances(t))
	require.InDelta(t, undisturbed, g.rebalances(t), 0, "rebalances that the other saw")
	l.end(t)
	b.produce(t, b.markers("last")...)
	b.check(t)
	f.term(t)
	g.term(t)
	b.checkStopped(t)
}

// TestScaleInLeaves: told so beforehand, a stopped process leaves the group, and
// the other has its partitions although the session timeout is far away.
func TestScaleInLeaves(t *testing.T) {
	t.Parallel()
	rng := seeded(t)
	b := newBundle(t, setup{Topics: []string{"as2", "as4"}, Partitions: 4})
	f, g := b.start(t, 0, auto...), b.start(t, 1, auto...)
	f.awaitPartitions(t, 4)
	g.awaitPartitions(t, 4)
	l := b.startLoad(t, rng, "i", 8)
	l.passMore(t, 300)
	b.leave(t, g)
	l.passMore(t, 300) // it works on until it is stopped
	g.awaitPartitions(t, 4)
	g.term(t)
	stopped := time.Now()
	f.awaitPartitions(t, 8)
	t.Logf("%s after the stop the other process has all partitions (session timeout 5 m)", time.Since(stopped).Round(time.Millisecond))
	require.Equal(t, map[string]int{b.group + "-0-0": 4, b.group + "-0-1": 4}, b.instances(t))
	require.Contains(t, g.text(t), "left the group")
	l.passMore(t, 300)
	l.end(t)
	b.produce(t, b.markers("last")...)
	b.check(t)
	f.term(t)
	b.checkStopped(t)
}

// The session timeout is five minutes. The other slot's second session must stay.
func TestRestartWithFewerSessions(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Topics: []string{"as2"}, Partitions: 4})
	f, g := b.start(t, 0, auto...), b.start(t, 1, auto...)
	f.awaitPartitions(t, 2)
	g.awaitPartitions(t, 2)
	f.term(t)
	b.launch(t, 0, append(slices.Clone(auto), "DEDUP_PROCESSOR_SESSIONS=1")...)
	b.produce(t, b.markers("last")...)
	b.check(t)
	require.ElementsMatch(t, []string{b.group + "-0-0", b.group + "-1-0", b.group + "-1-1"}, slices.Collect(maps.Keys(b.instances(t))))
}
