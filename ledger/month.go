package ledger

// Month is one partition of the ledger: a month of UTC.
type Month struct {
	Name        string // 2026-11
	Rows        int64  // as PostgreSQL's statistics estimate them
	Bytes       int64  // on disk, with indexes and the month's sightings
	State       MonthState
	PrefixIndex IndexState
	// PayloadIndex serves searches by payload hash: "btree", "bloom" or "no".
	PayloadIndex string
}

// MonthState is a month's state by PostgreSQL's clock.
type MonthState string

// The states of a month.
const (
	MonthClosed    MonthState = "closed" // it has ended; its counters still move
	MonthCurrent   MonthState = "current"
	MonthReady     MonthState = "ready"     // created in advance
	MonthDetaching MonthState = "detaching" // being detached
)

// IndexState says whether an index serves the prefix searches of a month.
type IndexState string

// The states of a prefix index.
const (
	IndexValid      IndexState = "yes"
	IndexMissing    IndexState = "no"
	IndexUnfinished IndexState = "unfinished" // its build is running, or was interrupted
)

// Ensured lists the months that maintenance changed. The slices are never nil.
type Ensured struct {
	Made         []string
	Dropped      []string // an unfinished index was removed
	Indexed      []string
	HeadroomDays int // from now until the last month ends
}
