package ledger_test

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/hung"
	"dedupledger/ledger"
)

// gate is a caller that tells of each statement and answers when it is let.
type gate struct {
	asked chan []ledger.Request
	let   chan error
}

func newGate() *gate { return &gate{asked: make(chan []ledger.Request), let: make(chan error)} }

func (g *gate) RegisterRequests(_ context.Context, calls []ledger.Request) (*ledger.Response, error) {
	g.asked <- calls
	if err := <-g.let; err != nil {
		return nil, err
	}
	a := &ledger.Response{Results: make([]ledger.RequestResult, len(calls))}
	for i := range calls {
		a.Results[i].Entry.Key = calls[i].Keys[0].Key
	}
	return a, nil
}

func call(scope, key string) ledger.Request {
	return ledger.Request{Keys: []ledger.Key{{Scope: scope, Key: key}}}
}

func keysOf(calls []ledger.Request) (keys []string) {
	for i := range calls {
		keys = append(keys, calls[i].Keys[0].Key)
	}
	return keys
}

// callers asks in goroutines; their answers are the keys that came back, or errors.
type callers struct {
	g       *ledger.Batcher
	all     sync.WaitGroup
	mu      sync.Mutex
	answers map[string]error
}

func (c *callers) ask(ctx context.Context, scope string, keys ...string) {
	calls := make([]ledger.Request, len(keys))
	for i := range keys {
		calls[i] = call(scope, keys[i])
	}
	c.all.Go(func() {
		a, err := c.g.RegisterRequests(ctx, calls)
		c.mu.Lock()
		defer c.mu.Unlock()
		for i, key := range keys {
			if err == nil && a.Results[i].Entry.Key != key {
				err = fmt.Errorf("%s has the answer of %s", key, a.Results[i].Entry.Key)
			}
			c.answers[key] = err
		}
	})
}

// TestGather: what comes while a statement is in flight goes together with the next
// one; another scope, and an idle one, wait for nothing.
func TestGather(t *testing.T) {
	t.Parallel()
	g := newGate()
	c := &callers{g: ledger.NewBatcher(ledger.BatcherConfig{Next: g}), answers: map[string]error{}}
	c.ask(t.Context(), "t:a", "a1")
	require.Equal(t, []string{"a1"}, keysOf(<-g.asked))
	for i := range 5 {
		c.ask(t.Context(), "t:a", fmt.Sprint("a", i+2), fmt.Sprint("b", i+2))
	}
	require.Eventually(t, func() bool { return c.g.Waiting("t:a") == 5 }, hung.Limit, time.Millisecond)
	c.ask(t.Context(), "t:other", "o1")
	require.Equal(t, []string{"o1"}, keysOf(<-g.asked), "another scope waits for nothing")
	g.let <- nil
	g.let <- nil
	require.Len(t, <-g.asked, 10)
	g.let <- nil
	c.all.Wait()
	require.Len(t, c.answers, 12)
	for key, err := range c.answers {
		require.NoError(t, err, key)
	}
	c.ask(t.Context(), "t:a", "again")
	require.Equal(t, []string{"again"}, keysOf(<-g.asked), "an idle scope")
	g.let <- nil
	c.all.Wait()
}

// TestGatherKeepsNeighbours: a caller that gives up, or whose data the tables refuse,
// takes nothing from the others.
func TestGatherKeepsNeighbours(t *testing.T) {
	t.Parallel()
	g := newGate()
	c := &callers{g: ledger.NewBatcher(ledger.BatcherConfig{Next: g, Waiting: 3}), answers: map[string]error{}}
	c.ask(t.Context(), "t:a", "first")
	<-g.asked
	ctx, cancel := context.WithCancel(t.Context())
	c.ask(ctx, "t:a", "gone")
	require.Eventually(t, func() bool { return c.g.Waiting("t:a") == 1 }, hung.Limit, time.Millisecond)
	cancel()
	require.Eventually(t, func() bool { return c.g.Waiting("t:a") == 0 }, hung.Limit, time.Millisecond)
	for i, key := range []string{"bad", "good", "more"} {
		c.ask(t.Context(), "t:a", key)
		require.Eventually(t, func() bool { return c.g.Waiting("t:a") == i+1 }, hung.Limit, time.Millisecond)
	}
	_, err := c.g.RegisterRequests(t.Context(), []ledger.Request{call("t:a", "one too many")})
	require.ErrorIs(t, err, ledger.ErrUnavailable)
	g.let <- nil
	require.Equal(t, []string{"bad", "good", "more"}, keysOf(<-g.asked))
	g.let <- fmt.Errorf("of all: %w", ledger.ErrRejected)
	for _, key := range []string{"bad", "good", "more"} {
		require.Equal(t, []string{key}, keysOf(<-g.asked), "each by itself")
		if key == "bad" {
			g.let <- fmt.Errorf("of this: %w", ledger.ErrRejected)
			continue
		}
		g.let <- nil
	}
	c.all.Wait()
	require.ErrorIs(t, c.answers["gone"], ledger.ErrUnavailable)
	require.ErrorIs(t, c.answers["bad"], ledger.ErrRejected)
	for _, key := range []string{"first", "good", "more"} {
		require.NoError(t, c.answers[key], key)
	}
}

// TestGatherTellsErrors: an error is everybody's who was in the statement, and no
// verdict.
func TestGatherTellsErrors(t *testing.T) {
	t.Parallel()
	g := newGate()
	c := &callers{g: ledger.NewBatcher(ledger.BatcherConfig{Next: g}), answers: map[string]error{}}
	c.ask(t.Context(), "t:a", "a", "b")
	<-g.asked
	g.let <- errors.Join(ledger.ErrUnavailable)
	c.all.Wait()
	require.ErrorIs(t, c.answers["a"], ledger.ErrUnavailable)
	require.ErrorIs(t, c.answers["b"], ledger.ErrUnavailable)
}

// TestGatherChunks: no statement has more calls than it takes, unless one caller's.
func TestGatherChunks(t *testing.T) {
	t.Parallel()
	g := newGate()
	c := &callers{g: ledger.NewBatcher(ledger.BatcherConfig{Next: g}), answers: map[string]error{}}
	c.ask(t.Context(), "t:a", "first")
	<-g.asked
	const many = 300
	for n := range 3 {
		keys := make([]string, many)
		for i := range keys {
			keys[i] = fmt.Sprint(n, "-", i)
		}
		c.ask(t.Context(), "t:a", keys...)
		require.Eventually(t, func() bool { return c.g.Waiting("t:a") == n+1 }, hung.Limit, time.Millisecond)
	}
	g.let <- nil
	for range 3 {
		require.Len(t, <-g.asked, many)
		g.let <- nil
	}
	c.all.Wait()
}

// TestSeveralScopesGoByThemselves: a batch is not split, and waits for nobody.
func TestSeveralScopesGoByThemselves(t *testing.T) {
	t.Parallel()
	g := newGate()
	gather := ledger.NewBatcher(ledger.BatcherConfig{Next: g})
	done := make(chan error)
	go func() {
		_, err := gather.RegisterRequests(t.Context(), []ledger.Request{call("t:a", "1"), call("t:b", "2")})
		done <- err
	}()
	require.Len(t, <-g.asked, 2)
	g.let <- nil
	require.NoError(t, <-done)
}
