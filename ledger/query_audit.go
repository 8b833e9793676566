package ledger

import (
	"encoding/json"
	"time"
)

// HistoryQuery selects all events of a key, over all time unless Span is set.
type HistoryQuery struct {
	Tenants    Tenants
	Scope, Key string // ledger scope, canonical key
	Span
	Page
	// Near names a record by its row and its timestamp. If the key has many windows on the records'
	// clock, the answer is then one page with those around the record, and the newest.
	Near struct{ FirstSeenAt, RecordTime time.Time }
}

// Event is one item of a key's history. Exactly one pointer is set. A row is dated by its
// first acceptance.
type Event struct {
	At     time.Time
	Row    *Found
	Record *RecordEvent
	Audit  *AuditEvent
}

// History is a page of events, oldest first.
type History struct {
	Events []Event
	Next   string
	Nearby bool // other windows were left out; see HistoryQuery.Near
}

// RecordEvent is a duplicate or invalid event in dedup_sighting. The first
// sightings.keep_per_key of a row are stored; later ones are only counted.
type RecordEvent struct {
	SeenAt         time.Time
	Scope          string // ledger scope; without a key, the record's scope or UnreadableScope
	Key            string // "" where an INVALID had none
	Sender         string // if its key names none: as in Document, or what a dead letter shows
	Flow           string
	Verdict        Verdict
	State          string // of the review: open, released, dismissed, redriven; "" for a SEEN or a DRIFT with a known payload
	Action         int64  // ID of the audit event that closed it, or 0
	Reason         string // reason code, or ""
	PayloadSHA256  [32]byte
	SourceService  string
	Origin         Origin
	Topic          string     // as Found.Topic
	RowKey         string     // primary key of the row it was compared with; "" for an INVALID
	RowFirstSeenAt time.Time  // of that row; zero for an INVALID
	Matched        string     // as Result.Matched
	NameReused     bool       // as Found.NameReused
	RecordTime     time.Time  // as Found.RecordTime
	Forwarded      Forwarded  // of a correction or an observed copy
	Released       bool       // an operator released it, although it had no review item
	Queued         bool       // the item is open, but its release or redrive is under way
	Aliases        string     // of a DRIFT, separated by spaces; releases up to 0.3.0 stored none
	Envelope       string     // as in Document
	SourceName     string     // Document.Name
	Accounts       string     // as in Document
	DeliveredAs    string     // DeliveredObserved, DeliveredEqual or ""
	ReleasedAt     time.Time  // of this copy's first release, or zero
	Rejected       string     // as Found.Rejected
	AfterRejection string     // the same of the delivery that a correction repeats, or of one of a review item's message
	Rejection      *Rejection // set with Rejected
	Repeats        *Rejection // set with AfterRejection, if this copy has the rejected version

	CanonicalSHA256 [32]byte // of a DRIFT, unless its hash mode is raw

	Kind, Feed string // as in Document

	// With ReasonEqualFile, how the file compares with the first copy of its row:
	OtherSender string // that copy's sender, if it is another
	Changed     bool   // the file differs from it, and equals only a changed copy

	// AfterPause marks an open equal file whose content has the answer "repeats", and that is the first
	// copy after a pause. It may be a new order.
	AfterPause bool
}

// RecordEventsQuery selects duplicate and invalid events, newest first. Zero fields match all.
type RecordEventsQuery struct {
	Tenants Tenants
	Scope   string
	Flow    string
	Verdict Verdict
	State   string // "open" uses an index
	Reason  string
	// One of these finds a message's copies, as in RegistrationsQuery. Flow then extends Scope.
	Key, Prefix   string
	Pattern       *KeyPattern
	PayloadSHA256 *[32]byte
	// Found is what the same key, prefix or pattern found, or nil. For each alias in it, all
	// copies of its original are listed too.
	Found *Registrations
	Span
	Page
}

// RecordEvents is a page of duplicate and invalid events.
type RecordEvents struct {
	Items    []RecordEvent
	Next     string
	Searched Span
}

// LoopsQuery selects rows with at least MinRepeats duplicates, and that many stored events
// (capped by sightings.keep_per_key) in the span. It misses rows whose stored events all
// precede the span.
type LoopsQuery struct {
	Tenants       Tenants
	Scope         string
	Flow          string // the flow on which the duplicates arrived
	MinDuplicates int64
	// Largest asks for those with the most duplicates, in place of the newest. There is no next page,
	// because a loop that grows meanwhile would be on none.
	Largest bool
	Span
	Page
}

// Loop is a key that was resent many times.
type Loop struct {
	Scope, Key    string
	Flow          string
	SourceService string // of the latest sighting kept
	Sender        string // of most copies, if the key names none
	SourceName    string // of the latest sighting kept, as in Document.Name
	Duplicates    int64  // of the row since FirstSeenAt, without new versions
	Drifts        int64  // duplicates with a different payload
	FirstSeenAt   time.Time
	LastSeenAt    time.Time
	Open          bool // the row's window is open
	// ReceivedEvery is the mean time between the stored copies by their record timestamps, or 0.
	ReceivedEvery time.Duration
	// Delivered is the newest copy, if an answer delivers them. Repeats then counts those in the span, and Key
	// stands for their contents.
	Delivered *Found
}

// Interval is the mean time between two copies: as received or, if that is unknown, as processed.
func (l *Loop) Interval() time.Duration {
	if l.ReceivedEvery > 0 {
		return l.ReceivedEvery
	}
	if l.Duplicates <= 0 {
		return 0
	}
	return l.LastSeenAt.Sub(l.FirstSeenAt) / time.Duration(l.Duplicates)
}

// Loops are ordered by FirstSeenAt, newest first.
type Loops struct {
	Items    []Loop
	Next     string
	Searched Span
}

// By is the period by which counts are grouped.
type By string

// Values of By. Days and months are in UTC.
const (
	ByHour  By = "hour"
	ByDay   By = "day"
	ByMonth By = "month"
)

// HoursQuery selects verdict counts. The span is widened to whole periods.
type HoursQuery struct {
	Tenants Tenants
	Flow    string // "" for all
	By      By     // "" is ByHour
	Span
	Page
}

// Tally counts the records and bytes of one verdict.
type Tally struct{ Count, Bytes int64 }

// Hour holds the counts of one tenant:flow for an hour, day or month. UnreadableScope is
// visible only with access to all tenants.
type Hour struct {
	At                        time.Time
	Scope                     string
	New, Seen, Drift, Invalid Tally

	// Parts of Drift: new versions, resends, and those that an older release counted. The rest went to review.
	Versions, Duplicates, Unknown int64

	// Lost are the parts of New, Versions and Observed that lie in a gap, and so never reached clean.
	Lost struct{ New, Versions, Observed int64 }

	// Totals leaves the following zero.
	Incomplete bool                                             // an older release counted some records, so the figures below may be too low
	WholeDay   bool                                             // the first hour of a day has the counts of all its hours
	Requests   int64                                            // the part of New that came through the API
	Observed   int64                                            // records that observe mode sent to clean
	Items      struct{ Open, Released, Dismissed, Equal int64 } // the review items of these DRIFT records, today
	Sent       struct{ Released, Redriven, Replayed int64 }     // by operators in this period
	Rejected   int64                                            // deliveries that consumers gave back in this period
}

// In returns the total: NEW + SEEN + DRIFT + INVALID.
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

// ActionsQuery selects audit events, newest first. Events without a scope may concern
// several tenants, so they require access to all.
type ActionsQuery struct {
	Tenants     Tenants
	Actor, Kind string
	Except      string // kinds to leave out, separated by commas
	Span               // a zero Since means all time
	Page
}

// AuditEvent is a row of dedup_action.
type AuditEvent struct {
	ID         int64
	At         time.Time
	Scope, Key string
	Action
	Detail json.RawMessage
}

// AuditEvents is a page of audit events.
type AuditEvents struct {
	Items []AuditEvent
	Next  string
}
