package doctor

import (
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/dev/testtopic"
	"dedupledger/ledger"
)

func TestTopicOfAnotherGroupIsNoStray(t *testing.T) {
	t.Parallel()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1))
	require.NoError(t, err)
	defer cluster.Close()
	cl, err := kgo.NewClient(kgo.SeedBrokers(cluster.ListenAddrs()...))
	require.NoError(t, err)
	defer cl.Close()
	s := &Stores{Kafka: kadm.NewClient(cl)}
	made, err := testtopic.Create(t.Context(), s.Kafka, 1, 1, nil, "theirs")
	require.NoError(t, err)
	live := Stray{Topic: "theirs", ID: ledger.TopicID(made.ID).String()}
	recreated, gone := Stray{Topic: "theirs", ID: ledger.TopicID{1}.String()}, Stray{Topic: "gone", ID: ledger.TopicID{2}.String()}
	require.Equal(t, []Stray{recreated, gone}, s.deleted(t.Context(), []Stray{live, recreated, gone}))
}
