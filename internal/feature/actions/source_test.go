package actions

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/testtopic"
	"dedupledger/topics"
)

func TestRedriveToASourceTopic(t *testing.T) {
	t.Parallel()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1))
	require.NoError(t, err)
	defer cluster.Close()
	router, err := topics.New(topics.Names{Raw: `^raw\.(.+)$`, Operator: "operator", Clean: "clean.$1", Duplicates: "duplicates", DeadLetter: "dead-letter"})
	require.NoError(t, err)
	router, err = router.WithFixedScopes(false, map[string]string{"orders": "a:orders", "state": "a:state", "both": "a:both"})
	require.NoError(t, err)
	s, err := New(Config{Kafka: []kgo.Opt{kgo.SeedBrokers(cluster.ListenAddrs()...)}, Router: router})
	require.NoError(t, err)
	defer s.Close()
	for topic, policy := range map[string]string{"raw.as2": "delete", "orders": "delete", "state": "compact", "both": "compact,delete"} {
		_, err := testtopic.Create(t.Context(), s.adm, 1, 1, map[string]*string{"cleanup.policy": &policy}, topic)
		require.NoError(t, err)
	}

	require.NoError(t, s.checkSource(t.Context(), "raw.as2", false))
	require.NoError(t, s.checkSource(t.Context(), "orders", true))
	require.ErrorContains(t, s.checkSource(t.Context(), "orders", false), "--write-to-source")
	for _, topic := range []string{"state", "both"} {
		require.ErrorContains(t, s.checkSource(t.Context(), topic, false), "is compacted")
		require.ErrorContains(t, s.checkSource(t.Context(), topic, true), "is compacted")
		_, err := s.target(t.Context(), topic)
		require.True(t, isRefused(err), "the worker checks again")
	}
}
