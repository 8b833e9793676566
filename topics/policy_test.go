package topics_test

import (
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/dev/testtopic"
	"dedupledger/topics"
)

// refusing returns a cluster that answers code to a topic with such a setting.
func refusing(t *testing.T, code *kerr.Error, refuses func(key, value string) bool) *kadm.Client {
	t.Helper()
	cluster, adm := newCluster(t, 3)
	cluster.ControlKey(kmsg.CreateTopics.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		topic := r.(*kmsg.CreateTopicsRequest).Topics[0]
		resp := r.ResponseKind().(*kmsg.CreateTopicsResponse)
		resp.Topics = []kmsg.CreateTopicsResponseTopic{{Topic: topic.Topic, ErrorCode: code.Code}}
		return resp, nil, slices.ContainsFunc(topic.Configs, func(c kmsg.CreateTopicsRequestTopicConfig) bool { return refuses(c.Name, *c.Value) })
	})
	return adm
}

func TestEnsureUnderASizeCap(t *testing.T) {
	t.Parallel()
	adm := refusing(t, kerr.InvalidConfig, func(key, value string) bool {
		n, _ := strconv.Atoi(value)
		return key == "max.message.bytes" && n > 2097164
	})
	plan := newPlan(t, "raw-ingest.a")
	report, err := topics.Ensure(t.Context(), adm, plan)
	require.NoError(t, err)
	require.EqualValues(t, 2<<20-topics.Overhead, report.RecordLimit)
	require.Equal(t, "set topics.max_record_bytes to 1984KiB", report.Mismatches[0].Repair)
	plan.MaxRecordBytes = report.RecordLimit
	report, err = topics.Ensure(t.Context(), adm, plan)
	require.NoError(t, err)
	require.Empty(t, report.Mismatches)
}

func TestEnsureWithoutCompaction(t *testing.T) {
	t.Parallel()
	plan := newPlan(t, "raw-ingest.a")
	plan.Operator = true
	report, err := topics.Ensure(t.Context(), refusing(t, kerr.PolicyViolation, func(_, value string) bool { return value == "compact" }), plan)
	require.NoError(t, err)
	require.Equal(t, []string{"clean.a", "duplicates", "dead-letter", "raw-ingest.a"}, names(report.Created))
	require.Contains(t, report.Operator.Text, "must allow cleanup.policy=compact")
}

func TestEnsureWhereNoSettingIsAllowed(t *testing.T) {
	t.Parallel()
	report, err := topics.Ensure(t.Context(), refusing(t, kerr.PolicyViolation, func(_, _ string) bool { return true }), newPlan(t, "raw-ingest.a"))
	require.NoError(t, err)
	require.Len(t, report.Created, 4)
	require.Empty(t, report.Created[3].Settings)
	require.Contains(t, report.Notes[3].Text, "retention.ms=259200000")
	require.Contains(t, report.Notes[3].Repair, "topics.create.raw_retention")
}

func TestDryRunNeedsNoCreateACL(t *testing.T) {
	t.Parallel()
	plan := newPlan(t, "raw-ingest.a")
	plan.DryRun = true
	report, err := topics.Ensure(t.Context(), refusing(t, kerr.TopicAuthorizationFailed, func(_, _ string) bool { return true }), plan)
	require.NoError(t, err)
	require.Len(t, report.Created, 4)
}

func TestTimestampLimitOfKafka3(t *testing.T) {
	t.Parallel()
	_, adm := newCluster(t, 1)
	_, err := testtopic.Create(t.Context(), adm, 6, 1, map[string]*string{"message.timestamp.difference.max.ms": new("60000")}, "clean.a")
	require.NoError(t, err)
	plan := newPlan(t, "raw-ingest.a")
	plan.CheckOnly, plan.MaxRecordBytes = true, 1<<10
	report, err := topics.Ensure(t.Context(), adm, plan)
	require.NoError(t, err)
	require.Len(t, report.Mismatches, 1)
	require.Contains(t, report.Mismatches[0].Repair, "message.timestamp.difference.max.ms=9223372036854775807")
}
