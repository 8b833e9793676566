package ledger

import (
	"encoding/json"
	"time"
)

// HistoryQuery asks for all that the ledger knows of a key, over all of time unless
// a span is given.
type HistoryQuery struct {
	Tenants    Tenants
	Scope, Key string // ledger scope, canonical key
	Span
	Page
}

// Event is one thing that happened to a key: exactly one of its pointers is set. A
// row's time is its first acceptance.
type Event struct {
	At       time.Time
	Row      *Found
	Sighting *Sighting
	Act      *AuditEvent
}

// History is in order of time, oldest first.
type History struct {
	Events []Event
	Next   string
}

// Sighting is a repeat or an INVALID as it was kept (dedup_sighting): the first
// sightings.keep_per_key of a row, later ones are only counted.
type Sighting struct {
	SeenAt         time.Time
	Scope          string // ledger scope; of an INVALID without a key the record's own, or UnreadableScope
	Key            string // "" where an INVALID had none
	Flow           string
	Verdict        Verdict
	State          string // of the review: open, released, dismissed, redriven; "" for a SEEN
	Action         int64  // the act that closed it, in dedup_action, or 0
	Reason         string // closed code, or ""
	PayloadSHA256  [32]byte
	SourceService  string
	Origin         Origin
	Topic          string    // as Found.Topic
	RowKey         string    // primary key of the row it was compared with; "" for an INVALID
	RowFirstSeenAt time.Time // of that row; zero for an INVALID
	Matched        string    // as Result.Matched
}

// SightingsQuery asks for sightings, newest first. Zero fields do not select.
type SightingsQuery struct {
	Tenants Tenants
	Scope   string
	Flow    string
	Verdict Verdict
	State   string // "open": an index serves it
	Reason  string
	Span
	Page
}

// Sightings is a page of them.
type Sightings struct {
	Items    []Sighting
	Next     string
	Searched Span
}

// LoopsQuery asks for keys with many repeats: rows that have at least MinRepeats
// sightings in the span (or as many as are kept of a row) and as many repeats in
// all, the latest in the span too. A row whose kept sightings all lie before the
// span is not found.
type LoopsQuery struct {
	Tenants    Tenants
	Scope      string
	MinRepeats int64
	Span
	Page
}

// Loop is a key that came again and again.
type Loop struct {
	Scope, Key    string
	Flow          string
	SourceService string // of the latest sighting kept
	Repeats       int64  // of the row, since FirstSeenAt
	Drifts        int64  // those among them with another payload
	FirstSeenAt   time.Time
	LastSeenAt    time.Time
	Open          bool // the row's window is open
}

// Interval is the mean time between two copies.
func (l *Loop) Interval() time.Duration {
	if l.Repeats <= 0 {
		return 0
	}
	return l.LastSeenAt.Sub(l.FirstSeenAt) / time.Duration(l.Repeats)
}

// Loops are ordered by FirstSeenAt, newest first.
type Loops struct {
	Items    []Loop
	Next     string
	Searched Span
}

// By is how long one account is.
type By string

// The lengths; days and months are those of UTC.
const (
	ByHour  By = "hour"
	ByDay   By = "day"
	ByMonth By = "month"
)

// HoursQuery asks for the accounts. Since goes back to the start of its hour, day or
// month and Until on to the end of it, so that each account is whole.
type HoursQuery struct {
	Tenants Tenants
	Flow    string // "" for all
	By      By     // "" is ByHour
	Span
	Page
}

// Tally is what was decided of one verdict.
type Tally struct{ Count, Bytes int64 }

// Hour is one account: of a tenant:flow (UnreadableScope where it could not be
// read, told to callers of all tenants only) and an hour, day or month.
type Hour struct {
	At                        time.Time
	Scope                     string
	New, Seen, Drift, Invalid Tally
}

// In is all that came in: NEW + SEEN + DRIFT + INVALID.
func (h *Hour) In() Tally {
	return Tally{
		Count: h.New.Count + h.Seen.Count + h.Drift.Count + h.Invalid.Count,
		Bytes: h.New.Bytes + h.Seen.Bytes + h.Drift.Bytes + h.Invalid.Bytes,
	}
}

// Hours are ordered by time and scope.
type Hours struct {
	Items    []Hour
	Next     string
	Searched Span // as widened
}

// ActionsQuery asks what people did, latest first. Acts without a scope are told to
// callers of all tenants only: they may concern several.
type ActionsQuery struct {
	Tenants     Tenants
	Actor, Kind string
	Span        // Since of the zero value: from the first
	Page
}

// Act is a row of dedup_action.
type AuditEvent struct {
	ID         int64
	At         time.Time
	Scope, Key string
	Action
	Detail json.RawMessage
}

// Acts is a page of them.
type AuditEvents struct {
	Items []AuditEvent
	Next  string
}
