package ledger

import "time"

// GapsQuery asks for gaps, latest first. A gap is of a raw partition, whose records are
// of many tenants: it is told to callers of all tenants alone, others get ErrForbidden.
type GapsQuery struct {
	Tenants Tenants
	Open    bool // only those that wait for a person
	Span
	Page
}

// FoundGap is a gap as the ledger keeps it.
type FoundGap struct {
	Gap
	ID             int64
	Topic          string // as Found.Topic
	FoundAt        time.Time
	AcknowledgedAt time.Time // zero: nobody has
	Action         int64     // the act that acknowledged it, or 0
}

// Open reports whether it waits for a person. One that a command has made is known to
// somebody.
func (g *FoundGap) Open() bool {
	return g.AcknowledgedAt.IsZero() && g.Kind != GapSkip && g.Kind != GapRetired
}

// Gaps is a page of them.
type Gaps struct {
	Items []FoundGap
	Next  string
}
