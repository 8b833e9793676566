package topics_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/dev/testtopic"
	"dedupledger/topics"
)

// lackingOperator creates every topic but the operator topic, and returns a plan with the
// default of three replicas.
func lackingOperator(t *testing.T, adm *kadm.Client, replicas int16) topics.Plan {
	t.Helper()
	plan := newPlan(t, "raw-ingest.a")
	plan.Create.Replication = replicas
	_, err := topics.Ensure(t.Context(), adm, plan)
	require.NoError(t, err)
	plan.Create.Replication, plan.Operator = 3, true
	return plan
}

func TestOperatorTopicFitsTheCluster(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		brokers, others, want int
		minISR                string
	}{{1, 1, 1, "1"}, {2, 2, 2, "1"}, {3, 1, 3, "2"}} {
		_, adm := newCluster(t, c.brokers)
		plan := lackingOperator(t, adm, int16(c.others))
		for _, plan.DryRun = range []bool{true, false} {
			report, err := topics.Ensure(t.Context(), adm, plan)
			require.NoError(t, err, c)
			require.Nil(t, report.Operator, c)
			require.Equal(t, []string{plan.Router.Operator(), plan.Router.Items()}, names(report.Created), c)
			require.Equal(t, c.want, report.Created[0].Replication, c)
			require.Equal(t, c.want, report.Created[1].Replication, c)
		}
		require.Equal(t, c.minISR, settings(t, adm, plan.Router.Operator())["min.insync.replicas"], c)
	}
}

func TestOperatorTopicWhileABrokerIsDown(t *testing.T) {
	t.Parallel()
	cluster, adm := newCluster(t, 3)
	plan := lackingOperator(t, adm, 3)
	cluster.ControlKey(kmsg.CreateTopics.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		resp := r.ResponseKind().(*kmsg.CreateTopicsResponse)
		resp.Topics = []kmsg.CreateTopicsResponseTopic{{Topic: plan.Router.Operator(), ErrorCode: kerr.InvalidReplicationFactor.Code}}
		return resp, nil, true
	})
	report, err := topics.Ensure(t.Context(), adm, plan)
	require.NoError(t, err)
	require.Empty(t, report.Created, "no weaker topic is created")
	require.Contains(t, report.Operator.Repair, "topics.create.replication")
}

func TestOperatorTopicMustKeepItsReceipts(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		policy, ms, bytes string
		mismatches        int
	}{
		{"compact", "1000", "1000", 0},
		{"delete", "604800000", "-1", 1},
		{"compact,delete", "604800000", "-1", 1},
		{"delete", "-1", "1073741824", 1},
		{"delete", "-1", "-1", 0},
	} {
		_, adm := newCluster(t, 1)
		plan := lackingOperator(t, adm, 1)
		plan.Create.Replication, plan.CheckOnly = 1, true
		_, err := testtopic.Create(t.Context(), adm, 1, 1, map[string]*string{"cleanup.policy": &c.policy, "retention.ms": &c.ms, "retention.bytes": &c.bytes}, plan.Router.Operator())
		require.NoError(t, err)
		report, err := topics.Ensure(t.Context(), adm, plan)
		require.NoError(t, err)
		require.Len(t, report.Mismatches, c.mismatches, c)
		for _, m := range report.Mismatches {
			require.Equal(t, plan.Router.Operator(), m.Topic)
			require.Contains(t, m.Repair, "cleanup.policy=compact")
		}
	}
}
