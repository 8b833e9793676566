package ledger

import (
	"context"
	"errors"
	"strings"
	"time"
)

var (
	// ErrTimeout says that a search was not done within its time. Narrower dates
	// make it shorter.
	ErrTimeout = errors.New("ledger: the search timed out")
	// ErrForbidden refuses a question about a tenant that is not the caller's. Nothing
	// was looked up.
	ErrForbidden = errors.New("ledger: the caller has no access to this tenant")
	// ErrQuery refuses a question that asks for nothing, or for two things, or whose
	// cursor is of another question.
	ErrQuery = errors.New("ledger: invalid query")
)

// The most rows of one page, and how many there are where nobody says.
const (
	MaxPage     = 500
	DefaultPage = 100
)

// DefaultSince is how far back a search goes where nobody says.
const DefaultSince = 30 * 24 * time.Hour

// Tenants says whose part of the ledger a caller may see. It is part of each
// question and is asked before anything is looked up.
type Tenants interface {
	MayTenant(tenant string) bool
	// AllTenants: the caller may see also what has no readable tenant (UnreadableScope)
	// and what belongs to several.
	AllTenants() bool
	// OnlyTenant is the tenant of a caller who is bound to one.
	OnlyTenant() (tenant string, only bool)
}

// Tenant is the tenant of a scope, tenant:flow.
func Tenant(scope string) string {
	tenant, _, _ := strings.Cut(scope, ":")
	return tenant
}

// Span is a time from Since up to, and without, Until, on Postgres's clock. Zero:
// DefaultSince before now, and now.
type Span struct{ Since, Until time.Time }

// Page is a part of an answer: at most Limit rows (0 is DefaultPage) behind Cursor,
// which the answer before gave as Next. Rows that were there when the first page
// was asked for are neither skipped nor repeated while others are added.
type Page struct {
	Limit  int
	Cursor string
}

// RegistrationsQuery asks for rows of the ledger, by exactly one of Key (with Scope
// or in all ledger scopes of the tenants), Prefix (likewise) and PayloadSHA256.
// Registrations come newest first; by Prefix newest month first and within a month
// by scope and key.
type RegistrationsQuery struct {
	Tenants       Tenants
	Scope         string // ledger scope, or ""
	Key           string // canonical
	Prefix        string // of canonical keys
	PayloadSHA256 *[32]byte
	Span
	Page
}

// Forwarded says what became of an accepted record.
type Forwarded string

// What is known of it.
const (
	ForwardedCommitted Forwarded = "committed" // below W: its clean record is committed
	// ForwardedPending records are at or above W. W may lag: the record can be committed.
	ForwardedPending Forwarded = "pending"
	// ForwardedNever records have no clean record and get none: they lie in a gap, or
	// an output refused them.
	ForwardedNever   Forwarded = "never"
	ForwardedUnknown Forwarded = "unknown" // the ledger has no position of the partition
	// ForwardedNone is for registrations that are no record of Kafka's.
	ForwardedNone Forwarded = ""
)

// Found is a row of the ledger as a person asks for it. Times are UTC, on Postgres's
// clock, to the microsecond.
type Found struct {
	Entry
	LastSeenAt    time.Time // of the latest repeat, or FirstSeenAt
	ClosedAt      time.Time // zero while it is not closed
	ClosedBy      string    // closed code, or ""
	AliasOf       string    // primary key of the message, where Key is an alias
	SourceService string
	Flow          string // of the record; the ledger scope may be that of a namespace
	Topic         string // of the origin, as it was called when it was claimed last; "" where nobody knows
	Forwarded     Forwarded
}

// Live reports whether the row's window is open at a time.
func (f *Found) Live(at time.Time) bool { return f.ClosedAt.IsZero() && at.Before(f.ExpiresAt) }

// Registrations is a page of rows.
type Registrations struct {
	Items []Found
	Next  string // "" at the end
	// Searched is the time that was asked about; Until is of the first page.
	Searched Span
	// NotCovered are months, as 2026-11, that a search by prefix did not finish: they
	// have no index for it and the time was up. None of their rows is among Items.
	NotCovered []string
}

// Asker answers people's questions. All methods return ErrForbidden, ErrQuery,
// ErrTimeout, or an error of the ledger.
type Querier interface {
	Registrations(ctx context.Context, q *RegistrationsQuery) (*Registrations, error)
	History(ctx context.Context, q *HistoryQuery) (*History, error)
	Sightings(ctx context.Context, q *SightingsQuery) (*Sightings, error)
	Loops(ctx context.Context, q *LoopsQuery) (*Loops, error)
	Hours(ctx context.Context, q *HoursQuery) (*Hours, error)
	Gaps(ctx context.Context, q *GapsQuery) (*Gaps, error)
	Actions(ctx context.Context, q *ActionsQuery) (*AuditEvents, error)
	At(ctx context.Context, q *AtQuery) (*At, error)
	// Action is one act: ErrNotFound where there is none that the caller may see.
	Action(ctx context.Context, tenants Tenants, id int64) (*AuditEvent, error)
}
