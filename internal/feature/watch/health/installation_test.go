package health

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/client"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

func levels(found client.Findings) map[string]string {
	byArea := map[string]string{}
	for _, f := range found.Items {
		byArea[f.Area] = f.Level
	}
	return byArea
}

// The Kafka user of `dedup serve` may lack Describe on the group. The ledger's offsets then
// show the lag, and that it does not shrink.
func TestInstallationWithoutAccessToTheGroup(t *testing.T) {
	t.Parallel()
	fake, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "raw"))
	require.NoError(t, err)
	t.Cleanup(fake.Close)
	fake.ControlKey(kmsg.FindCoordinator.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		fake.KeepControl()
		resp := req.ResponseKind().(*kmsg.FindCoordinatorResponse)
		resp.Coordinators = []kmsg.FindCoordinatorResponseCoordinator{{Key: "g", ErrorCode: kerr.GroupAuthorizationFailed.Code}}
		return resp, nil, true
	})
	cl, err := kgo.NewClient(kgo.SeedBrokers(fake.ListenAddrs()...), kgo.DefaultProduceTopic("raw"))
	require.NoError(t, err)
	t.Cleanup(cl.Close)
	require.NoError(t, cl.ProduceSync(t.Context(), kgo.StringRecord("a"), kgo.StringRecord("b"), kgo.StringRecord("c")).FirstErr())

	now, reads := time.Unix(1e9, 0), 0
	row := ledger.PartitionState{Topic: "raw", Partition: ledger.Partition{Topic: fake.TopicInfo("raw").TopicID}}
	row.Committed.Offset = 1
	var down error
	in := &Installation{
		Kafka: kadm.NewClient(cl), Group: "g", IsRaw: func(string) bool { return true }, Now: func() time.Time { return now },
		Positions: func(context.Context) ([]ledger.PartitionState, error) { return []ledger.PartitionState{row}, down },
		First: func(_ context.Context, p topics.RecordAddress) (records.Head, error) {
			reads++
			return records.Head{Found: true, Offset: p.Offset, Timestamp: now}, nil
		},
	}
	after := func(d time.Duration) client.Findings {
		now = now.Add(d)
		return in.Status(t.Context())
	}
	s := after(0)
	require.Equal(t, map[string]string{areaKafka: client.LevelOK, areaGroup: client.LevelWarn, areaLag: client.LevelOK}, levels(s))
	require.Equal(t, int64(2), s.Lag[0].Offsets)
	require.Equal(t, client.LevelFail, levels(after(stalledAfter))[areaLag])
	require.Equal(t, 1, reads, "a record that still waits is not read again")

	row.Committed.Offset = 2
	row.Blocked = "rights"
	row.BlockedWhy = "an ACL is missing"
	s = after(reuseLook)
	require.Equal(t, []string{client.LevelOK, client.LevelFail}, []string{levels(s)[areaLag], levels(s)["Partitions"]})

	down = errors.New("connection refused")
	s = after(reuseLook)
	require.Equal(t, client.LevelWarn, levels(s)[areaLag])
	require.Empty(t, s.Lag, "an unknown lag is not shown as 0")
}

func TestInstallationWithoutBrokers(t *testing.T) {
	t.Parallel()
	for positions, want := range []map[string]string{{}, {areaGroup: client.LevelWarn}} {
		in := &Installation{Positions: func(context.Context) ([]ledger.PartitionState, error) {
			return make([]ledger.PartitionState, positions), nil
		}}
		require.Equal(t, want, levels(in.Status(t.Context())))
	}
}

func TestInstallationNamesAProducersOpenTransaction(t *testing.T) {
	t.Parallel()
	fake, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "raw"))
	require.NoError(t, err)
	t.Cleanup(fake.Close)
	cl, err := kgo.NewClient(kgo.SeedBrokers(fake.ListenAddrs()...), kgo.DefaultProduceTopic("raw"), kgo.TransactionalID("sender"), kgo.TransactionTimeout(10*time.Minute))
	require.NoError(t, err)
	t.Cleanup(cl.Close)
	require.NoError(t, cl.BeginTransaction())
	require.NoError(t, cl.ProduceSync(t.Context(), kgo.StringRecord("a"), kgo.StringRecord("b")).FirstErr())
	in := &Installation{
		Kafka: kadm.NewClient(cl), Group: "g", IsRaw: func(string) bool { return true },
		Positions: func(context.Context) ([]ledger.PartitionState, error) { return nil, nil },
	}

	s := in.Status(t.Context())
	require.Contains(t, s.Items, client.Finding{
		Level: client.LevelWarn, Area: areaLag, Text: "A producer's open transaction holds back raw/0 from offset 0 on", Repair: StallRepair,
	})
	require.Equal(t, int64(2), s.Lag[0].Offsets)
}
