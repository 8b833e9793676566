package doctor

import (
	"io"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"dedupledger/internal/config"
)

func TestDrainedNamesAnUnreachableKafka(t *testing.T) {
	t.Parallel()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	cluster.ControlKey(kmsg.Metadata.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		return nil, io.EOF, true // closes the connection
	})
	p := &checker{Config: config.Default()}
	p.Config.Kafka.Brokers = cluster.ListenAddrs()
	require.NoError(t, p.open())
	t.Cleanup(p.kafka.Close)

	p.checkDrained(t.Context())
	require.Len(t, p.found, 1)
	require.Equal(t, Fail, p.found[0].Level)
	require.Equal(t, areaKafka, p.found[0].Area)
}

// A new cluster creates and loads its coordinators when they are first asked for.
func TestChecksWaitForTheCoordinator(t *testing.T) {
	t.Parallel()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1))
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	var refused atomic.Int32
	cluster.ControlKey(kmsg.Heartbeat.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		if refused.Load() == 4 {
			return nil, nil, false
		}
		refused.Add(1)
		cluster.KeepControl()
		resp := r.ResponseKind().(*kmsg.HeartbeatResponse)
		resp.ErrorCode = kerr.NotCoordinator.Code
		return resp, nil, true
	})
	c := config.Default()
	c.Kafka.Brokers = cluster.ListenAddrs()

	_, err = MissingRights(t.Context(), c)
	require.NoError(t, err)
	require.EqualValues(t, 4, refused.Load())
}
