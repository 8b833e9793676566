package warm

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// stores are a month with ten facts on each page, and a Redis.
type stores struct {
	pages   int64
	read    []ledger.PageRange
	refusal error // of every write but the first
}

func (s *stores) LiveMonths(context.Context, []string) ([]ledger.PageRange, error) {
	return []ledger.PageRange{{}, {Month: time.Date(2026, 11, 1, 0, 0, 0, 0, time.UTC), To: s.pages}}, nil
}

func (s *stores) CacheEntriesIn(_ context.Context, in ledger.PageRange, _ []string) (*ledger.CacheBatch, error) {
	s.read = append(s.read, in)
	return &ledger.CacheBatch{Entries: make([]ledger.CacheEntry, 10*(in.To-in.From))}, nil
}

func (s *stores) PutEntries(context.Context, ledger.Clock, []ledger.CacheEntry) ([]ledger.CacheMismatch, error) {
	if len(s.read) == 1 {
		return nil, nil
	}
	return nil, s.refusal
}

func TestEveryPageOnceNewestFirst(t *testing.T) {
	t.Parallel()
	s := &stores{pages: 200, refusal: ledger.ErrOver}
	_, err := Run(t.Context(), &Order{From: s, To: s, Rate: 1_000_000, Say: t.Logf})
	require.NoError(t, err)
	next := s.pages
	for _, in := range s.read {
		require.Equal(t, next, in.To)
		require.LessOrEqual(t, in.To-in.From, int64(maxPages))
		next = in.From
	}
	require.Zero(t, next)
}

// The clock is synctest's, not the machine's.
func TestRateAndProgress(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var said []string
		s, began := &stores{pages: 100}, time.Now()
		r, err := Run(t.Context(), &Order{From: s, To: s, Rate: 100, Say: func(f string, a ...any) { said = append(said, fmt.Sprintf(f, a...)) }})
		require.NoError(t, err)
		require.Equal(t, &Report{Facts: 1000}, r)
		require.Equal(t, 9900*time.Millisecond, time.Since(began))
		require.Equal(t, []string{"filling Redis, newest keys first, at most 100 a second", "51% read, 510 cache entries, now in 2026-11"}, said)
	})
}

func TestAStopSaysHowFarItGot(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &stores{pages: 100, refusal: ledger.ErrUnavailable}
		o := &Order{From: s, To: s, Rate: 10, Say: t.Logf}
		_, err := Run(t.Context(), o)
		require.ErrorIs(t, err, ledger.ErrUnavailable)
		require.ErrorContains(t, err, "stopped after 10 cache entries")

		s.refusal = nil
		ctx, cancel := context.WithTimeout(t.Context(), 2500*time.Millisecond)
		defer cancel()
		_, err = Run(ctx, o)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.ErrorContains(t, err, "stopped after 30 cache entries")
	})
}
