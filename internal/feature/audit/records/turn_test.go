package records_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"dedupledger/internal/feature/audit/records"
)

func TestOnlyLargeRecordsAndContainersKeepTheTurn(t *testing.T) {
	t.Parallel()
	b := setup(t)
	tx := b.client(t, kgo.TransactionalID("x"), kgo.ProducerBatchMaxBytes(4<<20))
	in(t, tx, kgo.TryCommit, "small", strings.Repeat("x", 2<<20), "%PDF-1.7")
	turns := make(records.Turns, 1)
	ctx := records.KeepBatches(turns.Join(t.Context()))
	for range 2 { // the second time from the kept batches
		for offset, kept := range []int{0, 1, 1, 0} { // the last is a marker
			_, err := b.reader.Read(ctx, place("duplicates", int64(offset)))
			require.Equal(t, offset == 3, err != nil, err)
			require.Len(t, turns, kept, "offset %d", offset)
			records.EndTurn(ctx)
			require.Empty(t, turns)
		}
	}

	ctx = turns.Join(t.Context())
	for _, offset := range []int64{1, 0} {
		_, err := b.reader.Read(ctx, place("duplicates", offset))
		require.NoError(t, err)
		require.Len(t, turns, 1, "the large record may still be held")
	}
	_, err := b.reader.Read(t.Context(), place("duplicates", 1))
	require.NoError(t, err, "the filter's worker does not wait for the API")
}

func TestWaitForATurnEnds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		turns := make(records.Turns, 1)
		first, second := turns.Join(t.Context()), turns.Join(t.Context())
		require.NoError(t, records.TakeTurn(first))
		require.ErrorIs(t, records.TakeTurn(second), records.ErrBusy)
		left, leave := context.WithCancel(second)
		leave()
		require.ErrorIs(t, records.TakeTurn(left), context.Canceled)
		records.EndTurn(second)
		require.Len(t, turns, 1, "only its holder ends a turn")
		records.EndTurn(first)
		require.NoError(t, records.TakeTurn(second))
	})
}
