package processor

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// stallWrites leaves the outcome of a producer's writes unknown, until it has a new epoch. The channel
// is closed at the first.
func (b *bundle) stallWrites() <-chan struct{} {
	stalled := make(chan struct{})
	tell := sync.OnceFunc(func() { close(stalled) })
	b.cluster.ControlKey(kmsg.Produce.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		b.cluster.KeepControl()
		tell()
		req := r.(*kmsg.ProduceRequest)
		resp := req.ResponseKind().(*kmsg.ProduceResponse)
		resp.Topics = []kmsg.ProduceResponseTopic{{
			Topic: cleanTopic, TopicID: req.Topics[0].TopicID, Partitions: []kmsg.ProduceResponseTopicPartition{{ErrorCode: kerr.NotEnoughReplicasAfterAppend.Code}},
		}}
		var batch kmsg.RecordBatch
		err := batch.ReadFrom(req.Topics[0].Partitions[0].Records)
		return resp, err, batch.ProducerEpoch == 0
	})
	return stalled
}

//suite:full
func TestAStalledWriteEndsItsSession(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.produce(0, "a")
	stalled := b.stallWrites()
	b.start(func(c *Config) { c.Transaction = 3 * time.Second })
	<-stalled
	require.Equal(t, map[string]int{"clean.as2 a": 1}, b.read(1))
}

//suite:full
func TestACommitWithoutAnAnswerEndsItsSession(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.produce(0, "a")
	b.cluster.ControlKey(kmsg.EndTxn.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		b.cluster.KeepControl()
		req := r.(*kmsg.EndTxnRequest)
		resp := req.ResponseKind().(*kmsg.EndTxnResponse)
		resp.ErrorCode = kerr.CoordinatorNotAvailable.Code
		return resp, nil, req.ProducerEpoch == 0
	})
	b.start(func(c *Config) {
		c.Transaction = 3 * time.Second
		c.ClientOptions = append(c.ClientOptions, kgo.RequestRetries(1))
	})
	require.Equal(t, map[string]int{"clean.as2 a": 1}, b.read(1))
}
