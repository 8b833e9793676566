package setup

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/config"
	"dedupledger/internal/program/command/doctor"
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

func TestInitBesideARunningFilterAsksForNoStart(t *testing.T) {
	t.Parallel()
	finish := func(added Settings) string {
		var said strings.Builder
		say := func(format string, args ...any) { fmt.Fprintf(&said, format, args...) }
		i := Init{Note: say, Progress: say, Guard: &Guard{}, cfg: config.Default(), addition: Addition{Settings: added}}
		i.starts.now = []string{"raw-ingest.edi"}
		i.PrintFindings = func(_ doctor.Findings, brief func(io.Writer) error) error { return brief(&said) }
		i.Doctor = func(context.Context, doctor.Options) (doctor.Findings, error) {
			group := doctor.Group{Name: "g", State: "Stable"}
			return append(group.Judge(), doctor.Finding{Level: doctor.Warn, Area: "split", Text: "no split stage", Repair: doctor.RestartForSplit}), nil
		}
		require.NoError(t, i.finish(t.Context()))
		return said.String()
	}

	said := finish(nil)
	require.Contains(t, said, "running filters start on it")
	require.NotContains(t, said, "no split stage")
	require.Contains(t, finish(Settings{"topics.intake": config.DefaultIntake}), "no split stage", "the filter has read the file before")
}
