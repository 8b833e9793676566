package ledger

import (
	"context"
	"time"
)

// ClosedDoubled closes a row that got NEW from Redis although another row held the key. It
// occurs with durability: fast after Redis loses data.
const ClosedDoubled = "fast.doubled"

// Queued is a row that got NEW from Redis and is not yet in PostgreSQL. Its times are
// extrapolated from PostgreSQL's clock.
type Queued struct {
	CacheEntry
	TenantFlow, Source string
	// StreamID is its stream entry ID, or zero if the row was read from its key.
	StreamID StreamEntryID
}

// StreamEntryID identifies an entry of a Redis stream.
type StreamEntryID struct{ Stream, ID string }

// Reservation requests a free key in Redis.
type Reservation struct {
	Row Queued
	// Strict leaves the verdict to PostgreSQL. A free key is only marked for the window, which
	// sends later requests there too.
	Strict bool
}

// ReservationResult is Redis's reply to a Reservation. The zero value defers to PostgreSQL.
type ReservationResult struct {
	StreamID StreamEntryID // set if the key was acquired and the row queued
	Full     bool          // the key was free and is reserved, because the queue is full
	Entry    CacheEntry    // the key's current holder, or zero if unknown
	Own      bool          // the holder has the same origin
	Queued   *Queued       // the holder's row, where PostgreSQL may not have it yet
	Err      error         // the outcome is unknown
}

// Queue is the Redis side of durability: fast.
type Queue interface {
	// Reserve atomically reserves each free key and queues its row. Reservations of one key are
	// handled in order.
	Reserve(ctx context.Context, reservations []Reservation) []ReservationResult
	// Take returns up to most undelivered or abandoned rows, and the queue length. It may
	// return rows together with an error.
	Take(ctx context.Context, most int) (rows []Queued, queued int64, err error)
	// Acknowledge acknowledges and removes rows. It is idempotent.
	Acknowledge(ctx context.Context, tickets []StreamEntryID) error
}

// Drained is the outcome of writing a queued row.
type Drained uint8

// The values of Drained.
const (
	DrainEntered Drained = iota + 1
	DrainKnown           // already written
	DrainDoubled         // another row holds the key; its own is closed by ClosedDoubled
)

// DrainAnswer is parallel to the rows.
type DrainAnswer struct {
	Now    time.Time // PostgreSQL's clock after the locks
	States []Drained
	// Entries replace the reservations in Redis: each key's live row, or a tombstone.
	Entries []CacheEntry
}

// Drainer idempotently writes up to MaxChunk queued rows with distinct keys. Errors are as
// for Registrar.
type Drainer interface {
	Drain(ctx context.Context, rows []Queued) (*DrainAnswer, error)
}
