package ledger

import (
	"context"
	"time"
)

// PartitionState is a row of dedup_position as admin commands see it.
type PartitionState struct {
	PositionRow
	Partition Partition
	Topic     string // name at the last assignment
	Token     FencingToken
	// Blocked is the reason code and BlockedWhy the explanation if the partition is blocked.
	Blocked, BlockedWhy string
	Retired             bool
	UpdatedAt           time.Time
	// LastBlocked is the latest reason, also while a session checks again or after it went on.
	LastBlocked string
	// Unfiltered is true if no filter is expected to advance or recover the position: its topic
	// is retired, deleted or left out of its group's configuration.
	Unfiltered bool
	Intake     bool // it is the split stage's, and therefore Unfiltered
	Stale      bool // no filter has found it in sync with Kafka on this PostgreSQL server
}

// Action is an operator action to record in dedup_action. Detail is stored as JSON.
type Action struct {
	Actor, Kind, Target, Reason string
	Detail                      any
}

// Recorder audits read-only actions, such as viewing a payload. The key is optional.
type Recorder interface {
	Record(ctx context.Context, of Key, a *Action) (id int64, err error)
}

// Change is an operator's update to a partition's position; only set fields apply. The
// fencing token is always replaced, so a running session must reread the row.
type Change struct {
	Partition Partition
	Token     FencingToken // token last read; the change fails if it differs
	Blocked   bool         // require that the partition is still blocked
	To        *Position    // raises the committed and decided offsets
	Outputs   Outputs      // output end offsets, or nil
	Group     string       // the new owner, or ""
	Retire    bool
	Gap       *Gap
	Gaps      []Gap // recorded in addition to Gap
	// Open creates this position at To, with Outputs, and no other field applies. The change
	// fails like one with an outdated token if the position exists.
	Open *PositionKey
}

// Arrival is what the ledger stores of a raw record, apart from its key and address.
type Arrival struct {
	PayloadSHA256 [32]byte
	RecordTime    time.Time
}

// Orphan is a live row whose record lies in a gap, with its known duplicates.
type Orphan struct {
	Scope, Key  string
	Origin      Origin
	FirstSeenAt time.Time
	Copies      []Origin // outside the gap; at most sightings.keep_per_key
}
