package integration

import (
	"context"
	"fmt"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"
)

// joinAsStranger consumes the raw topic in the filter's group and commits what it reads,
// so the group shows no lag. It returns one of its partitions.
func (b *bundle) joinAsStranger(t *testing.T, opts ...kgo.Opt) (partition int32, leave func()) {
	t.Helper()
	assigned := make(chan int32, 1)
	cl, err := kgo.NewClient(append(opts, kgo.SeedBrokers(b.brokers...), kgo.ClientID("stray"), kgo.ConsumerGroup(b.group), kgo.ConsumeTopics(b.raw[0]),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, added map[string][]int32) {
			if ps := added[b.raw[0]]; len(ps) > 0 && len(assigned) == 0 {
				assigned <- ps[0]
			}
		}))...)
	require.NoError(t, err)
	var reading sync.WaitGroup
	reading.Go(func() {
		for t.Context().Err() == nil && !cl.PollFetches(t.Context()).IsClientClosed() {
			_ = cl.CommitUncommittedOffsets(t.Context())
		}
	})
	leave = sync.OnceFunc(func() { cl.Close(); reading.Wait() })
	t.Cleanup(leave)
	until(t, "the stranger has a partition", func(context.Context) (bool, error) { return len(assigned) > 0, nil })
	return <-assigned, leave
}

//suite:full
func TestStrangerInTheGroup(t *testing.T) {
	t.Parallel()
	for name, opts := range map[string][]kgo.Opt{"classic": nil, "KIP-848": {kgo.ServerSideBalancer()}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBundle(t, setup{Partitions: 2})
			b.letCompare(t)
			f := b.start(t, 0, oneSession)
			partition, leave := b.joinAsStranger(t, opts...)
			b.produce(t, in(int(partition), orders("acme:edifact", 0, 3)...)...)

			t.Run("doctor", func(t *testing.T) {
				said := b.doctor(t, 1)
				requireFindings(t, said, `has a member that is not a filter: client "stray"`)
				require.NotContains(t, said, "no filter is running")
			})
			t.Run("skip", func(t *testing.T) {
				r := b.try(t, nil, "skip", fmt.Sprintf("%s/%d", b.raw[0], partition), "--to", "2", "--reason", "test", "--dry-run")
				require.Equal(t, 1, r.code, r.stdout)
				require.Contains(t, r.stderr, "members")
			})
			t.Run("readiness", func(t *testing.T) {
				f.awaitReason(t, fmt.Sprintf("%s/%d is assigned to client stray", b.raw[0], partition))
			})
			t.Run("metric", func(t *testing.T) {
				f.awaitMetric(t, "dedup_oldest_unprocessed_seconds", []string{fmt.Sprintf(`partition="%d"`, partition)}, func(age float64) bool { return age > 0 })
			})

			leave()
			b.awaitOutputs(t)
			require.Equal(t, map[string]int{"NEW": 3, "SEEN": 3}, b.statuses(t))
			f.awaitReady(t)
			f.awaitMetric(t, "dedup_oldest_unprocessed_seconds", nil, func(age float64) bool { return age == 0 })
		})
	}
}
