package records

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"time"

	"dedupledger/internal/keys/container"
)

const (
	// smallRecord is the most that an operation may hold of one record without its turn.
	smallRecord = 1 << 20
	hugeRecord  = 8 << 20
	// MaxWait is how long an operation waits for its turn.
	MaxWait = 30 * time.Second
)

// ErrBusy means that other operations kept the turn for MaxWait.
var ErrBusy = errors.New("other records are being read")

// Turns bounds the memory of record work by letting operations take turns. A record's size is
// unknown until it is fetched, so each fetch needs the turn. After a small record the turn
// passes on at once. After a large one, or a container, which may unpack to a large one, the
// operation keeps it until EndTurn.
type Turns chan struct{}

// turn is one operation's place in Turns. Only one goroutine may use it.
type turn struct {
	of   Turns
	held bool
}

type turnKey struct{}

// Join returns the context of an operation that takes part. It must call EndTurn.
func (t Turns) Join(ctx context.Context) context.Context {
	return context.WithValue(ctx, turnKey{}, &turn{of: t})
}

// TakeTurn waits for the operation's turn, for work that needs much memory. The error wraps
// ErrUnavailable.
func TakeTurn(ctx context.Context) error {
	if t, joined := ctx.Value(turnKey{}).(*turn); joined {
		return t.take(ctx)
	}
	return nil
}

// EndTurn says that the operation no longer holds a large record.
func EndTurn(ctx context.Context) {
	if t, joined := ctx.Value(turnKey{}).(*turn); joined {
		t.end()
	}
}

func (t *turn) take(ctx context.Context) error {
	if t.held {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, MaxWait, ErrBusy)
	defer cancel()
	select {
	case t.of <- struct{}{}:
		t.held = true
		return nil
	case <-ctx.Done():
		return fmt.Errorf("waiting for other reads: %w: %w", ErrUnavailable, context.Cause(ctx))
	}
}

func (t *turn) end() {
	if t.held {
		t.held = false
		<-t.of
	}
}

func needsTurn(rec *Record) bool { return sizeOf(rec.Record) > smallRecord || container.Is(rec.Value) }

// inTurn runs a fetch that may return a record. Operations that have joined no Turns share the
// reader's own, and never keep it.
func (r *Reader) inTurn(ctx context.Context, fetch func() (*Record, error)) (*Record, error) {
	t, joined := ctx.Value(turnKey{}).(*turn)
	if !joined {
		t = &turn{of: r.turns}
	}
	had := t.held
	if err := t.take(ctx); err != nil {
		return nil, err
	}
	rec, err := fetch()
	if joined && rec != nil && len(rec.Value) > hugeRecord {
		// Frees the batch and earlier records now. Short of CPU, the runtime lets garbage exceed its soft limit.
		runtime.GC()
	}
	if keep := joined && rec != nil && needsTurn(rec); !keep && !had {
		t.end()
	}
	return rec, err
}
