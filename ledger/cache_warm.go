package ledger

import "time"

// PageRange is a run of heap pages in one month partition. Reading it needs no index.
type PageRange struct {
	Month    time.Time // start of the month
	From, To int64     // page numbers; To is not part of it
}

// CacheBatch holds the cache entries of a PageRange.
type CacheBatch struct {
	Entries []CacheEntry // of live rows; none is Inserted
	Now     Clock
	// Uncommitted counts live rows skipped because their output is not known to be committed.
	Uncommitted int
}
