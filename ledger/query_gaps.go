package ledger

import "time"

// GapsQuery selects gaps, newest first. Partitions are shared between tenants, so callers
// without access to all get ErrForbidden.
type GapsQuery struct {
	Tenants Tenants
	Open    bool // only gaps that await review
	Span
	Page
}

// FoundGap is a stored gap.
type FoundGap struct {
	Gap
	ID             int64
	Topic          string // as Found.Topic
	FoundAt        time.Time
	AcknowledgedAt time.Time // zero if unacknowledged
	Action         int64     // ID of the acknowledging audit event, or 0
	NameReused     bool      // as Found.NameReused
}

// Open reports whether the gap awaits review. Gaps made by an operator do not.
func (g *FoundGap) Open() bool {
	return g.AcknowledgedAt.IsZero() && g.Kind != GapSkip && g.Kind != GapRetired
}

// Gaps is a page of gaps.
type Gaps struct {
	Items []FoundGap
	Next  string
}
