package ledger

import (
	"context"
	"time"
)

// ClosedDoubled closes the row of a NEW that Redis gave although another row held the
// key: what durability: fast costs when Redis forgets.
const ClosedDoubled = "fast.doubled"

// Queued is the row of a NEW that Redis gave (durability: fast, D16), on its way to
// PostgreSQL. Its times are PostgreSQL's clock, carried forward.
type Queued struct {
	Fact
	Account, Source string
	// Ticket is its place in the queue of Redis; zero where it was met under its key.
	Ticket StreamEntryID
}

// Ticket names an entry of the queue: the stream, and the id in it.
type StreamEntryID struct{ Stream, ID string }

// Bid asks Redis for a key that is free.
type Reservation struct {
	Row Queued
	// Strict: PostgreSQL is to decide. A free key is reserved for the window instead,
	// which sends everybody else there too.
	Strict bool
}

// Awarded is what Redis says to a Bid. The zero value leaves it to PostgreSQL.
type ReservationResult struct {
	Ticket StreamEntryID // set: the key was free and is the bid's now, and its row is queued
	Full   bool          // the key was free and is reserved, because the queue is full
	Fact   CacheEntry    // who holds the key, as Recaller tells it; zero: nobody that Redis can name
	Own    bool          // that is the bid's own origin
	Queued *Queued       // the holder's row, where PostgreSQL may not have it yet
	Err    error         // no answer; the key may be the bid's all the same
}

// Queue is Redis, as far as it gives NEW.
type Queue interface {
	// Bid claims each free key and queues its row in one atomic step. Bids of one key
	// are answered in order.
	Bid(ctx context.Context, reservations []Reservation) []ReservationResult
	// Take hands out at most so many rows that nobody has taken, or whose taker has not
	// settled them for seconds, and tells how many are queued in all. With an error
	// there may be some all the same.
	Take(ctx context.Context, most int) (rows []Queued, queued int64, err error)
	// Settle takes rows off the queue. Doing it twice is harmless.
	Settle(ctx context.Context, tickets []StreamEntryID) error
}

// Drained is what became of a queued row in PostgreSQL.
type Drained uint8

// The values of Drained.
const (
	DrainEntered Drained = iota + 1
	DrainKnown           // its origin was there before; nothing was written
	DrainDoubled         // another row holds the key; its own is closed by ClosedDoubled
)

// DrainAnswer is parallel to the rows.
type DrainAnswer struct {
	Now    time.Time // Postgres's clock after the locks
	States []Drained
	// Facts replace the claims in Redis: the row that holds each key, or else a
	// tombstone.
	Facts []CacheEntry
}

// Drainer enters at most MaxChunk queued rows, no two of one key. The errors are those
// of a chunk; any row may come again, from any process.
type Drainer interface {
	Drain(ctx context.Context, rows []Queued) (*DrainAnswer, error)
}
