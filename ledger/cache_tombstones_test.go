package ledger_test

import (
	"context"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// busyCache misses its timeout until a time.
type busyCache struct{ until time.Time }

func (c busyCache) PutEntries(context.Context, ledger.Clock, []ledger.CacheEntry) ([]ledger.CacheMismatch, error) {
	if time.Now().Before(c.until) {
		return nil, os.ErrDeadlineExceeded
	}
	return nil, nil
}

type closesAnyRow struct{}

func (closesAnyRow) Withdraw(context.Context, ledger.Withdrawal) (*ledger.Entry, error) {
	return &ledger.Entry{}, nil
}

func TestCloseRetriesTombstonesUntilItsDeadline(t *testing.T) {
	t.Parallel()
	const deadline = 30 * time.Second
	for busy, left := range map[time.Duration]int{deadline - time.Second: 0, deadline + time.Second: 1} {
		synctest.Test(t, func(t *testing.T) {
			h := ledger.NewHotCaller(ledger.HotCallerConfig{Withdraw: closesAnyRow{}, Tombs: busyCache{time.Now().Add(busy)}})
			_, err := h.Withdraw(t.Context(), ledger.Withdrawal{})
			require.ErrorIs(t, err, ledger.ErrStaleCache)

			ctx, cancel := context.WithTimeout(t.Context(), deadline)
			defer cancel()
			err = h.Close(ctx)
			require.Equal(t, left, h.PendingTombstones())
			require.Equal(t, left > 0, err != nil)
		})
	}
}
