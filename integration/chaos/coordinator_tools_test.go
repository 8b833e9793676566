//go:build tools

package main

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/config"
	"dedupledger/internal/config/clients"
	"dedupledger/internal/dev/devservices"
	"dedupledger/internal/dev/rig"
)

// No partition starts before the filter has read its group's offsets with such a client.
// A campaign does not show this, because its brokers come back within seconds.
func TestOffsetsAreReadWhileTheOldCoordinatorStaysDown(t *testing.T) {
	t.Parallel()
	services, err := devservices.New(t.Context(), devservices.Options{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, services.Close()) })
	cluster, err := services.StartKafkaCluster(t.Context(), make([][]string, brokers))
	require.NoError(t, err)
	opts := clients.KafkaOptions(config.Kafka{Brokers: cluster.Addrs(), ConnectionLifetime: time.Hour})
	admin, err := kadm.NewOptClient(append(opts, kgo.RequestRetries(1))...)
	require.NoError(t, err)
	defer admin.Close()

	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute) // before franz-go's own refresh
	defer cancel()
	read := func() (bool, error) {
		_, err := clients.GroupOffsets(ctx, admin, "dedup")
		return err == nil || errors.Is(err, kerr.GroupIDNotFound), nil
	}
	require.NoError(t, rig.Until(ctx, read))
	coordinator := admin.FindGroupCoordinators(ctx, "dedup")["dedup"]
	require.NoError(t, coordinator.Err)
	require.NoError(t, cluster.Brokers[coordinator.NodeID-1].Kill())
	require.NoError(t, rig.Until(ctx, read))
}
