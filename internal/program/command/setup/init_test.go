package setup

import (
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/config"
	"dedupledger/topics"
)

func TestInitFitsTopicsToTheCluster(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		brokers     int
		existing    string
		replication int16
		raw         []string
	}{
		{2, "orders", 2, []string{FirstRawTopic}},
		{4, "raw-ingest.as2", 3, nil},
	} {
		cluster, err := kfake.NewCluster(kfake.NumBrokers(c.brokers), kfake.SeedTopics(1, c.existing))
		require.NoError(t, err)
		t.Cleanup(cluster.Close)
		capMessages(cluster, 8<<20)
		kafka, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...))
		require.NoError(t, err)
		t.Cleanup(kafka.Close)
		i := Init{Note: t.Logf, cfg: config.Default(), unsaved: Settings{}}
		plan, err := i.planTopics(t.Context(), kafka, nil)
		require.NoError(t, err)
		require.Equal(t, c.replication, plan.Create.Replication)
		require.Equal(t, c.raw, plan.Raw)
		saved, _, err := config.Load("", i.unsaved.Environ(), "topics.raw")
		require.NoError(t, err)
		require.Equal(t, c.replication, saved.Topics.Create.Replication)
		require.EqualValues(t, 8<<20-topics.Overhead, saved.Topics.MaxRecordBytes)
	}
}

// capMessages imitates a managed cluster's topic policy.
func capMessages(cluster *kfake.Cluster, limit int) {
	cluster.ControlKey(kmsg.CreateTopics.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		asked := r.(*kmsg.CreateTopicsRequest).Topics[0]
		refusal := r.ResponseKind().(*kmsg.CreateTopicsResponse)
		refusal.Topics = []kmsg.CreateTopicsResponseTopic{{Topic: asked.Topic, ErrorCode: kerr.PolicyViolation.Code}}
		return refusal, nil, slices.ContainsFunc(asked.Configs, func(c kmsg.CreateTopicsRequestTopicConfig) bool {
			size, _ := strconv.Atoi(*c.Value)
			return c.Name == "max.message.bytes" && size > limit
		})
	})
}
