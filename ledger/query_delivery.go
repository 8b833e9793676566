package ledger

import (
	"slices"

	"github.com/google/uuid"
)

// DedupID is a dedup-id to look for. No table stores a record's ID, because that would cost every
// registration an index. A search computes the ID of each delivery in its range instead.
type DedupID struct {
	ID, LedgerID uuid.UUID
	// Thorough gives a large scan the whole search timeout instead of two seconds.
	Thorough bool

	// At.Sought has these filled in.
	Replays  []string      // the IDs of the replays that gave their records new IDs
	Released RecordAddress // of the raw record, if a release has sent it with this ID
}

// ParseDedupID reports whether a text has the form of a dedup-id, which is a UUID of version 5.
func ParseDedupID(text string) (uuid.UUID, bool) {
	const version = 5
	id, err := uuid.Parse(text)
	return id, err == nil && id.Version() == version
}

// Is reports whether a delivery with this ID has the sought one, or got it in a replay.
func (d *DedupID) Is(id uuid.UUID) bool {
	return id == d.ID || slices.ContainsFunc(d.Replays, func(replay string) bool { return uuid.NewSHA1(id, []byte(replay)) == d.ID })
}
