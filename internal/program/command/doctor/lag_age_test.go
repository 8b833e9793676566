package doctor

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestARecordInFlightIsNoOldBacklog(t *testing.T) {
	t.Parallel()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "raw"))
	require.NoError(t, err)
	defer cluster.Close()
	cl, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...))
	require.NoError(t, err)
	defer cl.Close()
	sent := time.Now().Truncate(time.Millisecond)
	require.NoError(t, cl.ProduceSync(t.Context(), &kgo.Record{Topic: "raw", Timestamp: sent}).FirstErr())
	b := Backlog{Topic: "raw", Retention: 72 * time.Hour}
	require.NoError(t, b.age(t.Context(), kadm.NewClient(cl), []Partition{{Topic: "raw", Stable: 1}}))
	require.LessOrEqual(t, b.Oldest, time.Since(sent)+time.Second)
}

func TestRecordsWithoutATimestampHaveNoAge(t *testing.T) {
	t.Parallel()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "raw"))
	require.NoError(t, err)
	defer cluster.Close()
	cl, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...))
	require.NoError(t, err)
	defer cl.Close()

	judge := func(sent time.Time, records int64) Finding {
		require.NoError(t, cl.ProduceSync(t.Context(), &kgo.Record{Topic: "raw", Timestamp: sent}).FirstErr())
		b := Backlog{Topic: "raw", Records: records, Behind: 1, Retention: 72 * time.Hour}
		require.NoError(t, b.age(t.Context(), kadm.NewClient(cl), []Partition{{Topic: "raw", Stable: records}}))
		return JudgeBacklog([]Backlog{b})[0]
	}

	alone := judge(time.UnixMilli(-1), 1)
	require.Equal(t, OK, alone.Level, alone.Text)
	require.Contains(t, alone.Text, "without timestamps")

	beforeAnother := judge(time.Now().Add(-5*time.Hour), 2)
	require.Equal(t, OK, beforeAnother.Level, beforeAnother.Text)
	require.Contains(t, beforeAnother.Text, "at most 5h")
}
