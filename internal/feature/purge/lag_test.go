package purge

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/ledger"
)

// positions has a clock that counts the checks.
type positions struct {
	clock, caughtUp int64
	states          []ledger.PartitionState
}

func (p *positions) Horizon(context.Context) (now, horizon time.Time, err error) {
	p.clock++
	return time.Unix(p.clock, 0), horizon, nil
}

func (p *positions) PartitionStates(context.Context) ([]ledger.PartitionState, error) {
	return p.states, nil
}

func (p *positions) CaughtUp(_ context.Context, _ string, at time.Time) error {
	p.caughtUp = at.Unix()
	return nil
}

func TestLagWatchReportsOnlyWhatIsCommitted(t *testing.T) {
	t.Parallel()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "raw"))
	require.NoError(t, err)
	defer cluster.Close()
	seeds := kgo.SeedBrokers(cluster.ListenAddrs()...)
	cl, err := kgo.NewClient(seeds, kgo.TransactionalID("sender"), kgo.DefaultProduceTopic("raw"))
	require.NoError(t, err)
	defer cl.Close()
	send := func() { // a record and a marker
		require.NoError(t, cl.BeginTransaction())
		require.NoError(t, cl.ProduceSync(t.Context(), kgo.StringRecord("x")).FirstErr())
		require.NoError(t, cl.EndTransaction(t.Context(), kgo.TryCommit))
	}
	p := &positions{}
	w := &LagWatch{
		Positions: p, Kafka: kadm.NewClient(cl), Reader: []kgo.Opt{seeds}, Group: "dedup",
		IsRaw: func(topic string) bool { return topic == "raw" }, Log: slog.New(slog.DiscardHandler),
	}
	send()
	require.ErrorContains(t, w.Check(t.Context()), "raw/0", "the partition has no position yet")

	all, err := w.Kafka.ListTopics(t.Context())
	require.NoError(t, err)
	p.states = []ledger.PartitionState{{Partition: ledger.Partition{Topic: ledger.TopicID(all["raw"].ID)}, Topic: "raw"}}
	p.states[0].Group = "dedup"
	p.states[0].Committed.Offset = 1
	send()
	require.NoError(t, w.Check(t.Context()))
	require.EqualValues(t, 1, p.caughtUp, "the second record came later")
	require.Error(t, w.Check(t.Context()))
	p.states[0].Committed.Offset = 3
	require.NoError(t, w.Check(t.Context()))
	require.EqualValues(t, 2, p.caughtUp)

	p.states = append(p.states, ledger.PartitionState{Topic: "hidden", Group: "dedup"})
	require.ErrorContains(t, w.Check(t.Context()), "dedup topics retire")
	require.EqualValues(t, 2, p.caughtUp)
	p.states[1].Unfiltered = true
	require.NoError(t, w.Check(t.Context()))
	require.Greater(t, p.caughtUp, int64(2))
}
