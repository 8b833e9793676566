package consumergroup_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kversion"

	"dedupledger/internal/core/consumergroup"
)

func TestMissingGroupIsDead(t *testing.T) {
	t.Parallel()
	for _, versions := range []*kversion.Versions{kversion.V3_0_0(), kversion.Stable()} {
		broker, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.MaxVersions(versions))
		require.NoError(t, err)
		t.Cleanup(broker.Close)
		cl, err := kgo.NewClient(kgo.SeedBrokers(broker.ListenAddrs()...))
		require.NoError(t, err)
		t.Cleanup(cl.Close)
		g, err := consumergroup.Describe(t.Context(), kadm.NewClient(cl), "none")
		require.NoError(t, err)
		require.Equal(t, "Dead", g.State)
	}
}

func TestIsFilter(t *testing.T) {
	t.Parallel()
	require.True(t, consumergroup.IsFilter("dedup-ledger-dedup-ledger-12-0"))
	require.False(t, consumergroup.IsFilter("dedup-ledger-reader"))
	require.False(t, consumergroup.IsFilter("consumer-dedup-ledger-1"))
}
