package integration

import (
	"context"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/integration/invariants"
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

// TestLeaveIsSentToFiltersOnly: the signal ends whoever does not expect it.
func TestLeaveIsSentToFiltersOnly(t *testing.T) {
	t.Parallel()
	b := newBundle(t, setup{Unprepared: true})
	for pid, says := range map[string]string{
		"0": "write the process id", strconv.Itoa(syscall.Getpid()): "that process is", "999999999": "there is no such process",
	} {
		r := b.try(t, nil, "run", "--leave", pid)
		require.Equal(t, 1, r.code, r.stderr)
		require.Contains(t, r.stderr, "--leave "+pid)
		require.Contains(t, r.stderr, says)
	}
	require.Equal(t, 2, b.try(t, nil, "run", "--leave", "dedup").code)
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
