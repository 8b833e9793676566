package processor

import (
	"context"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/ledger"
)

func TestPartitionsInOrder(t *testing.T) {
	t.Parallel()
	names := []string{"b/0", "a/10", "a/9", "a.b/1", "a/1"}
	slices.SortFunc(names, comparePartitions)
	require.Equal(t, []string{"a/1", "a/9", "a/10", "a.b/1", "b/0"}, names)
}

// A backlog keeps a session in one turn of its loop for up to ten seconds.
func TestStatusShowsPartitionsRunningFromTheFirstBatch(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.produceBacklog(45)
	p, status := New(b.config()), make(chan Status, 1)
	first := sync.OnceFunc(func() { status <- p.Status() })
	b.ledger.fail = func(*ledger.Chunk) error { first(); return nil }
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- p.Run(ctx) }()
	got := <-status
	cancel()
	require.NoError(t, <-done)
	require.Empty(t, got.Waiting)
	require.Len(t, got.Running, partitions)
}
