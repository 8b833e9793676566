package ledger

import "time"

// Stretch is a run of PostgreSQL's pages in one month of the ledger: what can be read
// without an index and without reading the rest.
type PageRange struct {
	Month    time.Time // its first moment
	From, To int64     // page numbers; To is not part of it
}

// Remembered is what the hot tier may be told of a Stretch.
type CacheBatch struct {
	Facts []CacheEntry // of live rows; none is Inserted
	Now   Clock
	// Uncommitted counts live rows that have no fact, because the output of their record
	// is not known to be committed.
	Uncommitted int
}
