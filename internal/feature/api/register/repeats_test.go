package register

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// flushTimes records when duplicates reach the ledger.
type flushTimes chan time.Time

func (f flushTimes) CountDuplicates(_ context.Context, flush *ledger.DuplicateFlush) (*ledger.DuplicateAnswer, error) {
	f <- time.Now()
	return &ledger.DuplicateAnswer{Now: time.Now(), Retry: make([]int64, len(flush.Rows))}, nil
}

// Duplicate counts are buffered for at most a second, which bounds what a crash loses.
func TestRepeatsAreHeldForASecond(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		flushed := make(flushTimes, 1)
		r := ledger.NewDuplicateBuffer(ledger.DuplicateBufferConfig{Cold: flushed, Log: slog.New(slog.DiscardHandler)})
		fact := ledger.CacheEntry{Scope: "acme:as4", Key: "hdr:k", FirstSeenAt: time.Now(), ExpiresAt: time.Now().Add(time.Hour)}
		for range 3 {
			answered := time.Now()
			_, taken := r.Take(&fact, &ledger.Request{}, answered)
			require.True(t, taken)
			require.WithinDuration(t, answered, <-flushed, time.Second)
		}
		require.NoError(t, r.Close(t.Context()))
	})
}
