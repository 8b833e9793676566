package integration

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/invariants"
	"dedupledger/processor"
)

// leave tells a filter that its next stop is for good.
func (b *bundle) leave(t *testing.T, f *filter) {
	t.Helper()
	b.command(t, nil, "run", "--leave", strconv.Itoa(f.child.PID()))
	f.awaitLog(t, "leave requested")
}

// instances are the static members of the group, with the number of partitions
// each has.
func (b *bundle) instances(t *testing.T) map[string]int {
	t.Helper()
	d, err := b.admin.DescribeGroups(t.Context(), b.group)
	require.NoError(t, err)
	require.NoError(t, d.Error())
	has := map[string]int{}
	for _, m := range d[b.group].Members {
		if m.InstanceID == nil {
			has["(no name)"]++
			continue
		}
		c, ok := m.Assigned.AsConsumer()
		require.True(t, ok)
		for _, topic := range c.Topics {
			has[*m.InstanceID] += len(topic.Partitions)
		}
	}
	return has
}

// meter notes when each output was committed, as a reader sees it.
type meter struct {
	stop context.CancelFunc
	done chan struct{}
	seen map[place]time.Time // of the raw record
}

// measure reads the outputs beside the test from now on.
func (b *bundle) measure(t *testing.T) *meter {
	t.Helper()
	k := b.track(t)
	ctx, stop := context.WithCancel(t.Context())
	m := &meter{stop: stop, done: make(chan struct{}), seen: map[place]time.Time{}}
	go func() {
		defer close(m.done)
		for ctx.Err() == nil {
			fetches := k.client.PollFetches(ctx)
			now := time.Now()
			for _, r := range fetches.Records() {
				if p, err := invariants.ParsePlace(header(r, "dedup-origin")); err == nil {
					m.seen[p] = now
				}
			}
		}
	}()
	t.Cleanup(func() {
		stop()
		<-m.done
	})
	return m
}

// pauses are, per raw partition, the longest that a record waited for its output,
// of those that waited between the two times.
func (m *meter) pauses(t *testing.T, books []sent, began, ended time.Time) map[place]time.Duration {
	t.Helper()
	m.stop()
	<-m.done
	longest := map[place]time.Duration{}
	for _, s := range books {
		seen := m.seen[s.Place]
		if seen.Before(began) || s.At.After(ended) {
			continue
		}
		at := place{Topic: s.Place.Topic, Partition: s.Place.Partition}
		longest[at] = max(longest[at], seen.Sub(s.At))
	}
	return longest
}

// TestDynamicMembersLeave: without static membership each stop leaves.
//
//suite:full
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
//
//suite:full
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
//
//suite:full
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

// The session timeout is five minutes, and the transaction that the second session leaves would hide
// later outputs for ten. The other slot's second session must stay.
//
//suite:full
func TestRestartWithFewerSessions(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Topics: []string{"as2"}, Partitions: 4})
	f, g := b.start(t, 0, auto...), b.start(t, 1, auto...)
	f.awaitPartitions(t, 2)
	g.awaitPartitions(t, 2)
	f.term(t)
	left := processor.TransactionalID(b.group, 0, 1)
	b.openTransactionAs(t, left, b.clean[0], 0)

	b.launch(t, 0, append(slices.Clone(auto), "DEDUP_PROCESSOR_SESSIONS=1")...)
	b.produce(t, b.markers("last")...)
	b.check(t)
	transactions, err := b.admin.DescribeTransactions(t.Context(), left)
	require.NoError(t, err)
	require.Contains(t, []string{"PrepareAbort", "CompleteAbort"}, transactions[left].State)
	require.ElementsMatch(t, []string{b.group + "-0-0", b.group + "-1-0", b.group + "-1-1"}, slices.Collect(maps.Keys(b.instances(t))))
}
