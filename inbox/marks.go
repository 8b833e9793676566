package inbox

import (
	"context"
	"fmt"
	"sync"

	"dedupledger/inbox/marks"
)

// Marks deduplicates without a transaction. Handle marks id, calls fn and withdraws the
// mark if fn fails. A crash can repeat an effect.
//
// delivery identifies this copy of the message and stays the same on redelivery, like a
// Kafka record's topic, partition and offset.
type Marks interface {
	Handle(ctx context.Context, consumer, id, delivery string, fn func(context.Context) error) (handled bool, err error)
}

type markKey struct{ consumer, id string }

// MemoryMarks protects one process until it ends.
type MemoryMarks struct {
	mu sync.Mutex
	// marks holds nil once handled, and before that a channel that closes when the handler ends.
	marks    map[markKey]chan struct{}
	handled  []markKey // oldest first
	capacity int
}

// NewMemoryMarks remembers the last capacity messages.
func NewMemoryMarks(capacity int) (*MemoryMarks, error) {
	if capacity < 1 {
		return nil, fmt.Errorf("%w: the capacity must be positive", ErrInvalid)
	}
	return &MemoryMarks{marks: map[markKey]chan struct{}{}, capacity: capacity}, nil
}

// Handle implements [Marks]. A concurrent call for the same id waits for the outcome.
func (m *MemoryMarks) Handle(ctx context.Context, consumer, id, _ string, fn func(context.Context) error) (handled bool, err error) {
	if err := marks.CheckNames(consumer, id); err != nil {
		return false, err
	}
	key := markKey{consumer, id}
	for running, exists := m.mark(key); exists; running, exists = m.mark(key) {
		if running == nil {
			return false, nil
		}
		select {
		case <-running:
		case <-ctx.Done():
			return false, fmt.Errorf("%w: %w", ErrUnavailable, ctx.Err())
		}
	}
	defer func() { m.finish(key, handled) }()
	err = marks.Call(ctx, fn)
	return err == nil, err
}

func (m *MemoryMarks) mark(key markKey) (running <-chan struct{}, exists bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if running, exists = m.marks[key]; !exists {
		m.marks[key] = make(chan struct{})
	}
	return running, exists
}

func (m *MemoryMarks) finish(key markKey, handled bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	close(m.marks[key])
	if !handled {
		delete(m.marks, key)
		return
	}
	m.marks[key] = nil
	m.handled = append(m.handled, key)
	if len(m.handled) > m.capacity {
		delete(m.marks, m.handled[0])
		m.handled = m.handled[1:]
	}
}
