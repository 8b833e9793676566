//go:build long

package integration

import (
	"testing"

	"dedupledger/integration/invariants"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// TestLiar shows the harm on a plain producer: the answer is an error, the
// record is committed.
func TestLiar(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	k := proxiedKafka(t)
	p := k.liar("lied-to")
	admin, err := kgo.NewClient(kgo.SeedBrokers(k.addr()))
	require.NoError(t, err)
	t.Cleanup(admin.Close)
	adm := kadm.NewClient(admin)
	_, err = adm.CreateTopic(ctx, 1, 1, nil, "out")
	require.NoError(t, err)

	c, err := kgo.NewClient(kgo.SeedBrokers(k.addr()), kgo.TransactionalID("lied-to"), kgo.DefaultProduceTopic("out"))
	require.NoError(t, err)
	t.Cleanup(c.Close)
	p.lie(1)
	require.NoError(t, c.BeginTransaction())
	require.NoError(t, c.ProduceSync(ctx, kgo.StringRecord("a")).FirstErr())
	require.ErrorIs(t, c.EndTransaction(ctx, kgo.TryCommit), kerr.UnknownServerError)
	require.Equal(t, "lied-to", p.awaitLie(t))

	records, err := invariants.ReadCommitted(ctx, []string{k.addr()}, adm, "out")
	require.NoError(t, err)
	require.Len(t, records, 1)
}
