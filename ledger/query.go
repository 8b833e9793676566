package ledger

import (
	"context"
	"errors"
	"strings"
	"time"
)

var (
	// ErrTimeout means that a search timed out. A narrower time range is faster.
	ErrTimeout = errors.New("ledger: the search timed out")
	// ErrForbidden means that the caller has no access to the tenant. Nothing was read.
	ErrForbidden = errors.New("ledger: the caller has no access to this tenant")
	// ErrQuery means that a query has missing or conflicting criteria, or another query's cursor.
	ErrQuery = errors.New("ledger: invalid query")
)

// Maximum and default page sizes, in rows.
const (
	MaxPage     = 500
	DefaultPage = 100
)

// DefaultSince is how far back a search goes by default.
const DefaultSince = 30 * 24 * time.Hour

// Tenants is a caller's tenant access. Every query checks it before reading.
type Tenants interface {
	MayTenant(tenant string) bool
	// AllTenants also grants UnreadableScope and data shared between tenants.
	AllTenants() bool
	// OnlyTenant returns the tenant of a single-tenant caller.
	OnlyTenant() (tenant string, only bool)
}

// Tenant is the tenant of a scope, tenant:flow.
func Tenant(scope string) string {
	tenant, _, _ := strings.Cut(scope, ":")
	return tenant
}

// Span is the interval [Since, Until) on PostgreSQL's clock. The zero value covers the
// last DefaultSince, or for registrations the longest window if that is longer.
type Span struct{ Since, Until time.Time }

// Page selects up to Limit rows (0 means DefaultPage) after Cursor, the previous page's
// Next. Concurrent inserts never cause existing rows to be skipped or repeated.
type Page struct {
	Limit  int
	Cursor string
}

// RegistrationsQuery finds rows by exactly one of Key, Prefix, Pattern and PayloadSHA256, in Scope
// or in all of the caller's scopes. Results are newest first; prefix and regexp results are ordered
// by month, newest first, then by scope and key.
type RegistrationsQuery struct {
	Tenants       Tenants
	Scope         string // ledger scope, or ""
	Key           string // canonical
	Prefix        string // of canonical keys
	PayloadSHA256 *[32]byte
	Pattern       *KeyPattern
	// Flow extends a search by Pattern in Scope to this flow's rows in the tenant's other scopes.
	Flow string
	// Thorough gives a large scan for a Pattern without prefixes the whole search timeout instead of two seconds.
	Thorough bool
	Span
	Page
}

// Forwarded says whether an accepted record reached the clean topic.
type Forwarded string

// Values of Forwarded.
const (
	ForwardedCommitted Forwarded = "committed" // below the committed offset
	// ForwardedPending records are at or above the stored committed offset, which may lag Kafka.
	ForwardedPending Forwarded = "pending"
	// ForwardedNever records lie in a gap or were rejected by an output topic.
	ForwardedNever   Forwarded = "never"
	ForwardedUnknown Forwarded = "unknown" // the partition has no stored position
	// ForwardedNone marks registrations that did not come from Kafka.
	ForwardedNone Forwarded = ""
)

// Found is a ledger row in a query result. Times are UTC microseconds on PostgreSQL's clock.
type Found struct {
	Entry
	LastSeenAt    time.Time // of the latest duplicate, or FirstSeenAt
	ClosedAt      time.Time // zero while it is not closed
	ClosedBy      string    // reason code, or ""
	AliasOf       string    // primary key of the message, where Key is an alias
	Envelope      string    // as in Document
	SourceName    string    // Document.Name
	Accounts      string    // as in Document
	Sender, Feed  string    // as in Document
	ByAnswer      bool      // the answer for its feed has delivered this equal or empty file
	SourceService string
	Flow          string // of the record; the ledger scope may be that of a namespace
	Topic         string // last known name of the origin's topic, or ""
	Forwarded     Forwarded
	NameReused    bool       // Topic does not identify the record: address it by topic ID
	RecordTime    time.Time  // timestamp of the Kafka record; zero if unknown
	Rejected      string     // why the consumer gave this delivery back, or ""
	Rejection     *Rejection // set with Rejected
}

// Live reports whether the row's window is open at a time.
func (f *Found) Live(at time.Time) bool { return f.ClosedAt.IsZero() && at.Before(f.ExpiresAt) }

// Registrations is a page of rows.
type Registrations struct {
	Items []Found
	Next  string // "" at the end
	// Searched is the time range, fixed by the first page.
	Searched Span
	// NotCovered lists months, such as 2026-11, in which the search timed out. Of their rows,
	// Items has at most those with one of a pattern's whole keys.
	NotCovered []string
}

// Querier runs audit queries. Methods return ErrForbidden, ErrQuery, ErrTimeout or another
// error of this package.
type Querier interface {
	Registrations(ctx context.Context, q *RegistrationsQuery) (*Registrations, error)
	History(ctx context.Context, q *HistoryQuery) (*History, error)
	RecordEvents(ctx context.Context, q *RecordEventsQuery) (*RecordEvents, error)
	Loops(ctx context.Context, q *LoopsQuery) (*Loops, error)
	Hours(ctx context.Context, q *HoursQuery) (*Hours, error)
	Gaps(ctx context.Context, q *GapsQuery) (*Gaps, error)
	Actions(ctx context.Context, q *ActionsQuery) (*AuditEvents, error)
	At(ctx context.Context, q *AtQuery) (*At, error)
	// Action returns one audit event, or ErrNotFound if the caller may not see it.
	Action(ctx context.Context, tenants Tenants, id int64) (*AuditEvent, error)
}
