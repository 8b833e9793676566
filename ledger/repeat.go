package ledger

import (
	"context"
	"time"

	"github.com/google/uuid"
)

// Repeater is the tier that counts duplicates: PostgreSQL.
type Repeater interface {
	// Repeat writes a flush idempotently, so it can be retried after ErrUnavailable. Errors
	// are as for Registrar.
	Repeat(ctx context.Context, f *RepeatFlush) (*RepeatAnswer, error)
}

// RepeatFlush is one statement's duplicates. Each Process ID has at most one in flight.
type RepeatFlush struct {
	Process uuid.UUID
	Number  int64 // per-process sequence from 1; unchanged on retry
	Rows    []RepeatedRow
	// LockWait is set if the rows may be of several ledger scopes; see Request.LockWait.
	LockWait time.Duration
}

// RepeatedRow is a row and the duplicates of it that Redis answered.
type RepeatedRow struct {
	Key           Key // Window is ignored
	FirstSeenAt   time.Time
	PayloadSHA256 [32]byte // shared by the row and its duplicates
	Lines         []RepeatLine
}

// RepeatLine is one duplicate or, without an attempt, a total for one flow and hour.
type RepeatLine struct {
	At              time.Time // extrapolated from PostgreSQL's clock
	Account         string    // tenant:flow
	Client, Attempt string
	Source          string
	Count, Bytes    int64
	Named           bool // the client chose the attempt, so PostgreSQL may have counted a retry of it
}

// RepeatAnswer is the outcome of a flush.
type RepeatAnswer struct {
	Now time.Time // PostgreSQL's clock after the locks
	// Again means that the flush was already applied. Retry is then empty.
	Again bool
	// Retry is each row's new duplicate count. It is 0 for a missing or closed row, for which
	// only hourly counts and events were written.
	Retry []int64
}
