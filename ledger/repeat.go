package ledger

import (
	"context"
	"time"

	"github.com/google/uuid"
)

// DuplicateCounter is the tier that counts duplicates: PostgreSQL.
type DuplicateCounter interface {
	// CountDuplicates writes a flush idempotently, so it can be retried after ErrUnavailable. Errors
	// are as for Registrar.
	CountDuplicates(ctx context.Context, f *DuplicateFlush) (*DuplicateAnswer, error)
}

// DuplicateFlush is one statement's duplicates. Each Process ID has at most one in flight.
type DuplicateFlush struct {
	Process uuid.UUID
	Number  int64 // per-process sequence from 1; unchanged on retry
	Rows    []DuplicatedRow
	// LockWait is set if the rows may be of several ledger scopes; see Request.LockWait.
	LockWait time.Duration
}

// DuplicatedRow is a row and the duplicates of it that Redis answered.
type DuplicatedRow struct {
	Key           Key // Window is ignored
	FirstSeenAt   time.Time
	PayloadSHA256 [32]byte // shared by the row and its duplicates
	Lines         []DuplicateLine
}

// DuplicateLine is one duplicate or, without an attempt, a total for one flow and hour.
type DuplicateLine struct {
	At              time.Time // extrapolated from PostgreSQL's clock
	TenantFlow      string    // tenant:flow
	Client, Attempt string
	Source          string
	Count, Bytes    int64
	Named           bool // the client chose the attempt, so PostgreSQL may have counted a retry of it
}

// DuplicateAnswer is the outcome of a flush.
type DuplicateAnswer struct {
	Now time.Time // PostgreSQL's clock after the locks
	// Again means that the flush was already applied. Retry is then empty.
	Again bool
	// Retry is each row's new duplicate count. It is 0 for a missing or closed row, for which
	// only hourly counts and events were written.
	Retry []int64
}
