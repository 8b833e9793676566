package ledger

// Reason codes of Kafka records with a null value and no key in their headers. They have no
// row, and the ledger only counts them.
const (
	ReasonTombstone     = "tombstone"      // NEW: a null value, in a topic with a fixed scope
	ReasonHeldTombstone = "tombstone.held" // SEEN: a null value that repeats the delete event before it, in a change stream
)

// IsTombstone reports whether the record passes without a key; see [ReasonTombstone].
func (r *Registration) IsTombstone() bool { return len(r.Keys) == 0 && r.Reason == ReasonTombstone }

// IsHeldTombstone reports whether the record is held without a key; see [ReasonHeldTombstone].
func (r *Registration) IsHeldTombstone() bool {
	return len(r.Keys) == 0 && r.Reason == ReasonHeldTombstone
}
