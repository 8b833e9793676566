package ledger

import "time"

// Clock pairs a reading of PostgreSQL's clock with local time, so the rest of a window can
// be computed without a query.
//
// Local is read before the query is sent. Elapsed time is therefore overestimated, and a
// computed expiry is early, never late.
type Clock struct {
	Postgres time.Time // Answer.Now
	Local    time.Time // with its monotonic reading, from before the call
}

// Elapsed returns an upper bound of the time passed on PostgreSQL's clock.
func (c Clock) Elapsed(local time.Time) time.Duration {
	return max(0, local.Sub(c.Local))
}
