package processor

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The first client's offset fetch fails for every partition. The session's own, with the
// topic's current ID, succeeds.
func TestPartitionThatTheClientDroppedIsFetchedAgain(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.onePartition()
	b.produce(0, "a")
	failed := false
	b.cluster.ControlKey(kmsg.OffsetFetch.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		b.cluster.KeepControl()
		req := r.(*kmsg.OffsetFetchRequest)
		if failed {
			return nil, nil, false
		}
		failed = true
		resp := req.ResponseKind().(*kmsg.OffsetFetchResponse)
		g := kmsg.NewOffsetFetchResponseGroup()
		g.Group = req.Groups[0].Group
		for _, asked := range req.Groups[0].Topics {
			topic := kmsg.NewOffsetFetchResponseGroupTopic()
			topic.Topic, topic.TopicID = asked.Topic, asked.TopicID
			topic.Partitions = []kmsg.OffsetFetchResponseGroupTopicPartition{{ErrorCode: kerr.TopicAuthorizationFailed.Code}}
			g.Topics = append(g.Topics, topic)
		}
		resp.Groups = append(resp.Groups, g)
		return resp, nil, true
	})
	b.start()
	require.Equal(t, map[string]int{"clean.as2 a": 1}, b.read(1))
}

func TestAStoppedSessionWaitsForTheOthers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := &Processor{cfg: Config{ShutdownGrace: time.Minute}}
		stopped, cancel := context.WithCancel(t.Context())
		cancel()
		unused := &client{gts: &kgo.GroupTransactSession{}}
		stop := func() time.Duration {
			began := time.Now()
			require.NoError(t, p.runLoop(stopped, t.Context(), newSession(&env{proc: p, cfg: &p.cfg, kafka: unused})))
			return time.Since(began)
		}
		p.loops.Add(1)
		require.Equal(t, time.Minute, stop(), "the other loop hangs")
		time.AfterFunc(time.Second, func() { p.loops.Add(-1); p.loopEnded.notify() })
		require.Equal(t, time.Second, stop())
		require.Zero(t, stop())
	})
}
