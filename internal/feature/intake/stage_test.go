package intake

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/config"
	"dedupledger/internal/core/fetchbudget"
	"dedupledger/internal/dev/hung"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// zeroPositions has every partition at offset 0.
type zeroPositions struct{ Positions }

func (zeroPositions) ID() uuid.UUID                                 { return uuid.Max }
func (zeroPositions) Flush(context.Context, []ledger.Advance) error { return nil }

func (zeroPositions) Fence(context.Context, ledger.PositionKey, ledger.FencingToken) (ledger.PositionRow, bool, error) {
	return ledger.PositionRow{}, true, nil
}

func (zeroPositions) Block(context.Context, ledger.Partition, ledger.FencingToken, string, string) (bool, error) {
	return true, nil
}

// franz-go repeats a write with an unknown outcome for ever, whatever its context says.
//
//suite:full
func TestAStalledTransactionIsLeftBehind(t *testing.T) {
	t.Parallel()
	const raw = stageRaw
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, raw, "intake."+raw))
	require.NoError(t, err)
	defer cluster.Close()
	cluster.ControlKey(kmsg.Produce.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		req := r.(*kmsg.ProduceRequest)
		resp := req.ResponseKind().(*kmsg.ProduceResponse)
		resp.Topics = []kmsg.ProduceResponseTopic{{
			Topic: raw, TopicID: req.Topics[0].TopicID, Partitions: []kmsg.ProduceResponseTopicPartition{{ErrorCode: kerr.NotEnoughReplicasAfterAppend.Code}},
		}}
		return resp, nil, req.TransactionID != nil && *req.TransactionID == "g-split-0-0"
	})
	awaitParts(t, cluster, 0, fileOf("acme:edi"))
}

func TestNeitherALoneFileNorABacklogWaitsForThePace(t *testing.T) {
	t.Parallel()
	for _, n := range []int{1, 20} {
		cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, stageRaw, "intake."+stageRaw))
		require.NoError(t, err)
		t.Cleanup(cluster.Close)
		files := make([]*kgo.Record, n)
		for i := range files {
			files[i] = fileOf("acme:edi")
		}
		awaitParts(t, cluster, time.Hour, files...)
	}
}

// recoveringLedger is behind Kafka for its first look-up.
type recoveringLedger struct {
	emptyLedger
	asked atomic.Bool
}

func (l *recoveringLedger) Live(ctx context.Context, keys []ledger.LiveKey) ([]ledger.LiveRow, error) {
	if !l.asked.Swap(true) {
		return nil, ledger.ErrBehind
	}
	return l.emptyLedger.Live(ctx, keys)
}

// countedHolds counts the partitions that are stored as blocked.
type countedHolds struct {
	zeroPositions
	holds atomic.Int32
}

func (p *countedHolds) Block(context.Context, ledger.Partition, ledger.FencingToken, string, string) (bool, error) {
	p.holds.Add(1)
	return true, nil
}

// An operator repairs a blocked partition, and this wait ends by itself.
//
//suite:full
func TestWaitingForARecoveryBlocksNoPartition(t *testing.T) {
	t.Parallel()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, stageRaw, "intake."+stageRaw))
	require.NoError(t, err)
	defer cluster.Close()

	recovering, positions := &recoveringLedger{}, &countedHolds{}
	awaitPartsWith(t, cluster, 0, newPlanner(t, rules.Rule{}, recovering), positions, fileOf("acme:edi"))
	require.True(t, recovering.asked.Load())
	require.Zero(t, positions.holds.Load())
}

// A static member that is killed between the two steps of a cooperative rebalance leaves such a partition.
//
//suite:full
func TestAPartitionWithoutAMemberIsAssignedAgain(t *testing.T) {
	t.Parallel()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, stageRaw, "intake."+stageRaw))
	require.NoError(t, err)
	defer cluster.Close()

	var emptied atomic.Bool
	cluster.ControlKey(kmsg.SyncGroup.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		if !emptied.Swap(true) {
			r.(*kmsg.SyncGroupRequest).GroupAssignment[0].MemberAssignment = new(kmsg.ConsumerMemberAssignment).AppendTo(nil)
		}
		return nil, nil, false
	})
	awaitParts(t, cluster, 0, fileOf("acme:edi"))
	require.True(t, emptied.Load())
}

const stageRaw = "raw-ingest.edi"

// awaitParts runs a stage until it has split files of two parts. Its first transactions are small.
func awaitParts(t *testing.T, cluster *kfake.Cluster, interval time.Duration, files ...*kgo.Record) {
	t.Helper()
	awaitPartsWith(t, cluster, interval, newPlanner(t, rules.Rule{}, emptyLedger{}), zeroPositions{}, files...)
}

func awaitPartsWith(t *testing.T, cluster *kfake.Cluster, interval time.Duration, planner *Planner, positions Positions, files ...*kgo.Record) {
	t.Helper()
	brokers := kgo.SeedBrokers(cluster.ListenAddrs()...)
	cl, err := kgo.NewClient(brokers, kgo.ConsumeTopics(stageRaw), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(100*time.Millisecond))
	require.NoError(t, err)
	defer cl.Close()
	for _, file := range files {
		file.Topic = "intake." + stageRaw
		require.NoError(t, cl.ProduceSync(t.Context(), file).FirstErr())
	}

	planner.Router, err = planner.Router.WithIntake("intake.{raw}")
	require.NoError(t, err)
	stage := New(Config{
		Planner: planner, Positions: positions, Client: []kgo.Opt{brokers}, Budget: fetchbudget.New(16 << 20), Static: true, Interval: interval,
		Kafka: config.Kafka{Group: "g", TransactionTimeout: 3 * time.Second, SessionTimeout: 4 * time.Minute, RebalanceTimeout: 4 * time.Minute, FetchMax: 1 << 20},
		ID:    func(i int) string { return fmt.Sprint("g-split-0-", i) },
		Log:   slog.New(slog.NewTextHandler(t.Output(), nil)), Metrics: NewMetrics(prometheus.NewRegistry()),
	})
	stage.limit = 1
	var running sync.WaitGroup
	defer running.Wait()
	ctx, stop := context.WithTimeout(t.Context(), hung.Limit)
	defer stop()
	running.Go(func() { stage.Run(ctx) })
	for parts := 0; parts < 2*len(files); {
		fetches := cl.PollFetches(ctx)
		require.NoError(t, fetches.Err())
		parts += fetches.NumRecords()
	}
}
