package ledger

import "time"

// Import holds up to MaxChunk keys that another system has already accepted.
type Import struct {
	From   string // where it comes from, at most 200 characters of valid UTF-8 without NUL
	DryRun bool   // return the result without writing
	Lines  []ImportLine
}

// ImportLine is one acceptance. Its window counts from FirstSeenAt.
type ImportLine struct {
	Key           Key
	Flow          string // the flow that receives such records
	PayloadSHA256 [32]byte
	FirstSeenAt   time.Time
}

// Imported is the outcome of a line, numbered as in dedup_import.
type Imported uint8

const (
	// Entered means that a row was created.
	Entered Imported = 1
	// Known means that the key has a live row, or any row first seen at or after this time.
	// Only a key's first line is entered.
	Known Imported = 2
	// KnownOtherHash is Known with another payload hash.
	KnownOtherHash Imported = 3
	// Over is a line whose window has ended.
	Over Imported = 4
	// Future is a line that lies ahead of PostgreSQL's clock.
	Future Imported = 5
	// MonthGone means that the line's month partition has been removed.
	MonthGone Imported = 6
	// EnteredVersion is a document that was stored as a later version of an imported one.
	EnteredVersion Imported = 7
)

// ImportResult is what has become of a processed document. It is zero for one without a key.
type ImportResult struct {
	Outcome  Imported
	Reason   string   // of KnownOtherHash: the DRIFT's reason code
	Original [32]byte // of KnownOtherHash: the payload hash of the version before it
}
