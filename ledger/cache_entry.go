package ledger

import (
	"time"

	"github.com/google/uuid"
)

// CacheEntry is the cached form of a row. It is written only after the commit.
type CacheEntry struct {
	Scope, Key    string
	Origin        Origin
	PayloadSHA256 [32]byte
	HashMode      string
	FirstSeenAt   time.Time
	ExpiresAt     time.Time
	RetryCount    int64
	Inserted      bool // created in this batch, so a live entry of another origin is a mismatch
	// ID is the dedup-id of an API entry read from Redis, whose origin has no client.
	// Otherwise it is zero.
	ID     uuid.UUID
	Closed bool // a tombstone: the row was closed before it expired
	Both   bool // registered under entry: both, so it may replace an API entry
	// Sole means that this is the only row that the key has had. The attempt that made an earlier
	// row must get NEW again if it is retried, and only PostgreSQL knows that attempt.
	Sole bool
	// RecordClock keeps the entry for a while after it expires, because a lagging copy is still
	// its duplicate. Succeeds is as in Result, and rules out a mismatch.
	RecordClock, Succeeds bool
}

// CacheMismatch is a live cache entry for a key that PostgreSQL had no row for, which
// suggests lost commits. It changes no verdict.
type CacheMismatch struct {
	Entry   CacheEntry // the cache entry that was written now
	Was     Origin     // what Redis held
	WasSeen time.Time
}
