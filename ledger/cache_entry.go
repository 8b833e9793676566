package ledger

import (
	"time"

	"github.com/google/uuid"
)

// Fact is what the hot tier remembers of a live row, written only after the
// commit of what it tells.
type CacheEntry struct {
	Scope, Key    string
	Origin        Origin
	PayloadSHA256 [32]byte
	HashMode      string
	FirstSeenAt   time.Time
	ExpiresAt     time.Time
	RetryCount    int64
	Inserted      bool // the row was made in this batch: a live fact of another origin is then a witness
	// ID is the row's dedup-id (Entry.ID) in a fact of an API call that was read: its
	// origin tells no client then. Zero in all others.
	ID     uuid.UUID
	Closed bool // a tombstone: the row was closed before it expired
}

// Witness is a live fact of another origin where PostgreSQL had no row: a sign
// that PostgreSQL forgot. It changes no verdict.
type CacheMismatch struct {
	Fact    CacheEntry // what was written now
	Was     Origin     // what Redis remembered
	WasSeen time.Time
}
