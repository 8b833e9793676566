package clients

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestGroupOffsetsWaitsForTheCoordinator(t *testing.T) {
	t.Parallel()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1))
	require.NoError(t, err)
	defer cluster.Close()
	for _, cause := range []*kerr.Error{kerr.CoordinatorNotAvailable, kerr.CoordinatorNotAvailable, kerr.NotCoordinator} {
		cluster.ControlKey(kmsg.FindCoordinator.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
			resp := r.ResponseKind().(*kmsg.FindCoordinatorResponse)
			resp.Coordinators = []kmsg.FindCoordinatorResponseCoordinator{{Key: "dedup", ErrorCode: cause.Code}}
			return resp, nil, true
		})
	}
	cl, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.RequestRetries(0))
	require.NoError(t, err)
	defer cl.Close()
	_, err = kadm.NewClient(cl).FetchOffsets(t.Context(), "dedup")
	require.ErrorIs(t, err, kerr.CoordinatorNotAvailable)
	if _, err = GroupOffsets(t.Context(), kadm.NewClient(cl), "dedup"); err != nil {
		require.ErrorIs(t, err, kerr.GroupIDNotFound)
	}
}
