package review

import (
	"dedupledger/internal/core/state"
	"dedupledger/ledger"
)

// Trail is what concerns the copies of a message but is stored under other keys, or none.
type Trail struct {
	Aliases  []string // of the first accepted copy
	Redrives []Redrive
	Failures []ledger.AuditEvent // of actions on the copies and on their dead letters
	// Replays are those that read the raw topic of a copy. Their selection may leave it out.
	Replays []state.Replay
}

// Redrive is a dead letter, and the record as which it was checked again.
type Redrive struct {
	Rejected ledger.RecordEvent
	As       ledger.Origin
}
