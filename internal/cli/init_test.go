package cli

import (
	"io"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/command/setup"
	"dedupledger/internal/config"
	"dedupledger/topics"
)

func TestInitRefusesBadArguments(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "dedup.yaml")
	for args, want := range map[string]string{
		"--redis cache":                          "does not exist yet, so give --kafka, --postgres",
		"orders --key id":                        "did you mean /id?",
		"--key /id":                              "--key needs a topic",
		"orders --window 1d":                     "--window needs --key",
		"--kafka http://a":                       "--kafka: write host:port",
		"--kafka a:99999":                        "--kafka: write host or host:port",
		"--kafka SASL_SSL://a":                   "--kafka: give the login with --set",
		"--kafka me:hunter2@a":                   "--kafka: give the login with --set",
		"--redis redis://:hunter2@a/3":           "--redis: only database 0",
		"--redis a:6380,password=hunter2":        "--redis: write host or host:port",
		"--postgres me:hunter2@db":               "--postgres: write postgres://",
		"--postgres mysql://me:hunter2@db/x":     "--postgres: write postgres://",
		"--postgres-owner me:1/hunter2@db/dedup": "--postgres-owner: write postgres://",
		"--set hunter2":                          "--set: write KEY=VALUE",
		"--set redis.pass=hunter2":               `--set: unknown setting "redis.pass"`,
	} {
		o := call{}.run(t, append(strings.Fields("init "+args), "-c", file)...)
		require.Equal(t, exitUsage, o.code, args)
		require.Contains(t, o.stderr, want, args)
		require.NotContains(t, o.stderr, "hunter2", args)
		require.NoFileExists(t, file)
	}
}

func TestInitFitsTopicsToTheCluster(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		brokers     int
		existing    string
		replication int16
		raw         []string
	}{
		{2, "orders", 2, []string{firstRawTopic}},
		{4, "raw-ingest.as2", 3, nil},
	} {
		cluster, err := kfake.NewCluster(kfake.NumBrokers(c.brokers), kfake.SeedTopics(1, c.existing))
		require.NoError(t, err)
		t.Cleanup(cluster.Close)
		capMessages(cluster, 8<<20)
		kafka, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...))
		require.NoError(t, err)
		t.Cleanup(kafka.Close)
		i := initCommand{program: &program{stderr: io.Discard}, cfg: config.Default(), unsaved: setup.Settings{}}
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
