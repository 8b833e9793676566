package ledger_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

// scopeCounter is a PostgreSQL in which one scope can be locked, and one answer lost.
type scopeCounter struct {
	mu         sync.Mutex
	statements int
	last       map[uuid.UUID]int64
	counts     map[string]int64
	locked     string
	loseAnswer bool
}

func (c *scopeCounter) CountDuplicates(_ context.Context, f *ledger.DuplicateFlush) (*ledger.DuplicateAnswer, error) {
	<-time.After(time.Millisecond)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.statements++
	if slices.ContainsFunc(f.Rows, func(r ledger.DuplicatedRow) bool { return r.Key.Scope == c.locked }) {
		return nil, ledger.ErrLocked
	}
	if f.Number > c.last[f.Process] {
		c.last[f.Process] = f.Number
		for _, r := range f.Rows {
			c.counts[r.Key.Scope] += int64(len(r.Lines))
		}
	}
	if c.loseAnswer {
		c.loseAnswer, c.locked = false, f.Rows[0].Key.Scope
		return nil, ledger.ErrUnavailable
	}
	return &ledger.DuplicateAnswer{Now: time.Now()}, nil
}

// inManyScopes buffers a duplicate in each of 1,000 scopes. In the end each must be counted once.
func inManyScopes(t *testing.T, c *scopeCounter, meanwhile func(*testing.T, *ledger.DuplicateBuffer)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c.last, c.counts = map[uuid.UUID]int64{}, map[string]int64{}
		r := ledger.NewDuplicateBuffer(ledger.DuplicateBufferConfig{Cold: c})
		want := map[string]int64{}
		for i := range 1000 {
			f, call := apiFact("k"), apiCall("k")
			f.Scope = fmt.Sprintf("t%d:api", i)
			want[f.Scope], _ = r.Take(&f, &call, firstSeen)
		}
		meanwhile(t, r)
		c.mu.Lock()
		c.locked = ""
		c.mu.Unlock()
		require.NoError(t, r.Close(t.Context()))
		require.Equal(t, want, c.counts)
	})
}

func TestSmallScopesShareAFlush(t *testing.T) {
	t.Parallel()
	c := &scopeCounter{}
	inManyScopes(t, c, func(*testing.T, *ledger.DuplicateBuffer) { <-time.After(1500 * time.Millisecond) })
	require.Equal(t, 1000/ledger.MaxChunk, c.statements)
}

func TestALockedScopeDelaysNoOtherCount(t *testing.T) {
	t.Parallel()
	inManyScopes(t, &scopeCounter{locked: "t7:api"}, func(t *testing.T, r *ledger.DuplicateBuffer) {
		<-time.After(1500 * time.Millisecond)
		require.EqualValues(t, 999, r.Stats().Flushed)
	})
}

func TestASharedFlushOfUnknownOutcomeIsNotSplit(t *testing.T) {
	t.Parallel()
	inManyScopes(t, &scopeCounter{loseAnswer: true}, func(*testing.T, *ledger.DuplicateBuffer) { <-time.After(3500 * time.Millisecond) })
}

func TestARequestWaitsForItsCountInASharedFlush(t *testing.T) {
	t.Parallel()
	for _, c := range []*scopeCounter{{}, {locked: "t999:api"}} {
		inManyScopes(t, c, func(t *testing.T, r *ledger.DuplicateBuffer) {
			<-time.After(time.Second + time.Microsecond)
			counted := make(chan bool)
			for i := range 50 {
				go func() {
					key := ledger.Key{Scope: fmt.Sprintf("t%d:api", i), Key: "k"}
					err := r.Before(t.Context(), []ledger.Key{key})
					c.mu.Lock()
					n := c.counts[key.Scope]
					c.mu.Unlock()
					counted <- err == nil && n == 1
				}()
			}
			for range 50 {
				require.True(t, <-counted)
			}
		})
	}
}
