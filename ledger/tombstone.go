package ledger

// ReasonTombstone marks a Kafka record with a null value on a topic with a fixed scope.
// It is NEW and counted as such, but it has no key and neither reads nor changes a row.
const ReasonTombstone = "tombstone"

// IsTombstone reports whether the record passes without a key; see [ReasonTombstone].
func (r *Registration) IsTombstone() bool { return len(r.Keys) == 0 && r.Reason == ReasonTombstone }
