package integration

import (
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"dedupledger/internal/dev/devservices"
)

// TestBrokerRestarts: the broker goes away while the filter is at rest, and
// comes back at its address with its log. The filter goes on by itself; what was
// seen before stays seen. A lone broker that goes away in the middle of a
// transaction can leave it open for ever (internal/program/command/admin).
//
//suite:full
func TestBrokerRestarts(t *testing.T) {
	t.Parallel()
	k, err := shared.services.StartKafka(t.Context(), devservices.KafkaOptions{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, k.Close()) })
	b := newBundle(t, setup{Partitions: 2, Kafka: k.Addr()})
	f := b.start(t, 0)
	b.produce(t, orders("acme:edifact", 0, 100)...)
	b.check(t)

	require.NoError(t, k.Stop(t.Context()))
	require.NoError(t, k.Start(t.Context()))
	b.produce(t, orders("acme:edifact", 50, 100)...)
	b.check(t)
	f.term(t)
	b.checkStopped(t)
}

// simulatedBroker stands in for implementations other than Apache Kafka.
func simulatedBroker(t *testing.T, opts ...kfake.Opt) (*kfake.Cluster, *bundle) {
	t.Helper()
	cluster, err := kfake.NewCluster(append(opts, kfake.NumBrokers(1))...)
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	b := newBundle(t, setup{Kafka: cluster.ListenAddrs()[0], Partitions: 1, Unprepared: true})
	b.createTopic(t, b.raw[0], nil)
	return cluster, b
}

func TestBrokerWithoutTopicIDs(t *testing.T) {
	t.Parallel()
	versions := kversion.V3_6_0()
	versions.SetMaxKeyVersion(kmsg.Metadata.Int16(), 9)
	_, b := simulatedBroker(t, kfake.MaxVersions(versions))
	b.migrate(t)
	const sentence = "the brokers report no topic IDs"
	r := b.try(t, nil, "topics", "ensure")
	r.requireSentence(t, sentence)
	b.requireFailure(t, nil, sentence)
	requireFindings(t, b.doctor(t, 1), "FAIL kafka a broker does not support topic IDs", sentence)
}

// TestACLCheckFencesNobody: InitProducerID for a session's ID would fence it on a broker
// that accepts a timeout of 0.
func TestACLCheckFencesNobody(t *testing.T) {
	t.Parallel()
	cluster, b := simulatedBroker(t)
	var mu sync.Mutex
	var ids []string
	cluster.ControlKey(kmsg.InitProducerID.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		mu.Lock()
		defer mu.Unlock()
		ids = append(ids, *r.(*kmsg.InitProducerIDRequest).TransactionalID)
		return nil, nil, false
	})
	b.doctor(t, 0, "--acls")
	mu.Lock()
	defer mu.Unlock()
	require.Equal(t, []string{b.group + "-0-probe"}, ids)
}
