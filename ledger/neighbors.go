package ledger

import "time"

// A numbered document without a row may still have been delivered: over another flow of its tenant,
// with a date in the year before or after, or to another recipient. That delivery's row is its neighbor.
// The document is held with that row for a review, and its release gives it a row of its own.

// ReprintDays is how far the dates of neighbors in two years may lie apart, as in dedup_neighbor_of. A
// partner that starts its numbers anew each year takes about twelve months to reach one again.
const ReprintDays = 60

// IsNeighborReason reports whether a record was held with its neighbor, like dedup_neighbor_reason.
func IsNeighborReason(reason string) bool {
	return reason == ReasonOtherFlow || reason == ReasonOtherYear || reason == ReasonOtherRecipient
}

// HasPeers reports whether a record is compared with its tenant's other flows. One that has moved
// to a further destination is meant to be delivered there too.
func (r *Registration) HasPeers() bool {
	return r.Document.Peers != "" && len(r.Keys) > 0 && !r.RecordClock && !IsFurtherScope(r.Keys[0].Scope)
}

// Locks returns the ledger scopes that a record's registration locks.
func (r *Registration) Locks() []string {
	switch {
	case len(r.Keys) == 0:
		return nil
	case r.HasPeers():
		return []string{r.Keys[0].Scope, SharedScope(r.Keys[0].Scope)}
	}
	return []string{r.Keys[0].Scope}
}

// NearInTime reports whether two values of Document.Date are within ReprintDays.
func NearInTime(a, b string) bool {
	first, firstErr := time.Parse(time.DateOnly, a)
	second, secondErr := time.Parse(time.DateOnly, b)
	return firstErr == nil && secondErr == nil && second.Sub(first).Abs() <= ReprintDays*24*time.Hour
}
