package cold

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/google/uuid"

	"dedupledger/internal/base/wait"
	"dedupledger/ledger"
)

const (
	maxSlot       = 9999 // also the limit of processor.slot
	noSlot        = -1
	slotCheck     = time.Second     // interval between lock checks
	slotAnswer    = 5 * time.Second // a slower check loses the slot
	zombieTimeout = 5 * time.Second // for terminating an abandoned backend
)

// ErrPooled means that the connection has no dedicated backend, so it cannot hold a session lock.
var ErrPooled = errors.New(`processor.slot "auto" holds a lock on a connection of its own, and a pooler in transaction mode (PgBouncer's pool_mode) gives none: ` +
	"give each process a number instead (processor.slot: 0, 1, ... or $ordinal) with postgres.statement_cache: false, or let postgres.url lead to PostgreSQL itself or to a pooler in session mode")

// Slots assigns each process of a consumer group the lowest number whose advisory lock is
// free. The lock ends with its connection, or by keepalive if the host dies. A lost slot
// is retried first, so assignments survive a PostgreSQL restart.
//
// Two processes can briefly believe they hold one slot. Correctness then rests on fencing;
// see package processor.
type Slots struct {
	config Config
	log    *slog.Logger
	class  int32

	mu    sync.Mutex // guards the fields below and the connection
	held  *slotLock  // nil: none yet
	final error      // permanent error
}

// Slots numbers the processes of a group. Nothing is connected yet.
func (l *Ledger) Slots(group string) *Slots {
	return &Slots{config: l.config, log: l.log, class: slotClass(l.id, group)}
}

// slotClass returns the advisory lock's first key; the slot is the second. Two-key locks
// never collide with bigint locks. A collision between groups only makes them share slot
// numbers.
func slotClass(id uuid.UUID, group string) int32 {
	h := sha256.New()
	h.Write([]byte("dedup slot\x00"))
	h.Write(id[:])
	h.Write([]byte(group))
	return int32(binary.BigEndian.Uint32(h.Sum(nil))) //nolint:gosec // all 32 bits, whatever their sign
}

// Hold confirms the current slot or acquires one. lost is closed when ownership becomes
// uncertain. ledger.ErrUnavailable is retryable.
func (s *Slots) Hold(ctx context.Context) (slot int, lost <-chan struct{}, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.final != nil {
		return 0, nil, s.final
	}
	if s.held == nil || s.held.confirm(ctx) != nil {
		if err := s.take(ctx, noSlot); err != nil {
			return 0, nil, err
		}
	}
	return s.held.slot, s.held.lost, nil
}

// Yield moves to the next free slot, for when another process uses this one without the lock.
func (s *Slots) Yield(ctx context.Context) (slot int, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.held == nil {
		return 0, errors.New("yielding a slot: none is held")
	}
	if err := s.take(ctx, s.held.slot); err != nil {
		return 0, err
	}
	return s.held.slot, nil
}

// Close gives the slot back.
func (s *Slots) Close(ctx context.Context) error {
	s.mu.Lock()
	t := s.held
	s.held, s.final = nil, errors.New("the slot was released")
	s.mu.Unlock()
	if t == nil {
		return nil
	}
	t.end()
	_ = t.conn.Close(ctx) // closing releases the lock, even on error
	return nil
}

// take replaces the current lock with a new one.
func (s *Slots) take(ctx context.Context, but int) error {
	t, err := s.open(ctx, s.held, but)
	if errors.Is(err, ErrPooled) {
		s.final = err
	}
	if err != nil {
		return err
	}
	if s.held != nil {
		s.held.lose()
		s.held.stop()
		_ = s.held.conn.Close(ctx) // lost already, or given up
	}
	s.held = t
	watched, stop := context.WithCancel(context.WithoutCancel(ctx))
	t.stop = stop
	go s.watch(watched, t)
	return nil
}

// watch polls the lock, because only a query reveals that an idle connection was closed.
func (s *Slots) watch(ctx context.Context, t *slotLock) {
	defer close(t.watched)
	for range wait.Ticks(ctx, slotCheck) {
		if err := s.look(ctx, t); err != nil {
			if ctx.Err() == nil {
				s.log.Warn("lost the slot lock in PostgreSQL", "slot", t.slot, "error", err)
				t.lose()
			}
			return
		}
	}
}

func (s *Slots) look(ctx context.Context, t *slotLock) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.held != t {
		return ledger.ErrUnavailable // the lock was replaced
	}
	err := t.confirm(ctx)
	if errors.Is(err, ErrPooled) {
		s.final = err
	}
	return err
}
