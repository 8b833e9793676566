package hot

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func TestNotePartitions(t *testing.T) {
	t.Parallel()
	server := realRedis(t)
	admin := rawClient(t, server.Addr())
	setUser(t, admin, "least", Rules("dedup:", false)...)
	h := open(t, server.Addr(), func(c *Config) { c.Username, c.Password = "least", password("secret") })
	note := func(add ...ledger.Partition) []ledger.Partition {
		all, err := h.NotePartitions(t.Context(), add)
		require.NoError(t, err)
		return all
	}
	a, b := ledger.Partition{Topic: ledger.TopicID{1}}, ledger.Partition{Topic: ledger.TopicID{1}, Partition: 70_000}
	require.Empty(t, note())
	require.Equal(t, []ledger.Partition{a}, note(a, a))
	require.Equal(t, []ledger.Partition{a, b}, note(b, a))
	require.Equal(t, []ledger.Partition{a, b}, note())

	key := h.base + "partitions"
	require.Greater(t, admin.PTTL(t.Context(), key).Val(), 399*24*time.Hour)
	require.NoError(t, admin.Set(t.Context(), key, "foreign", 0).Err())
	require.Equal(t, []ledger.Partition{b}, note(b))
}
