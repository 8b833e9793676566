package ledger

import "fmt"

// GapKind is the cause of a gap. The values are stored.
type GapKind string

// Values of GapKind.
const (
	GapLogStart GapKind = "log_start" // retention deleted unread records
	GapEpoch    GapKind = "epoch"     // an unclean election truncated decided, uncommitted records
	GapSkip     GapKind = "skip"      // dedup skip
	GapRetired  GapKind = "retired"   // dedup topics retire
	GapNoOutput GapKind = "no_output" // recovery found raw records without an output
)

// Range is the interval [From, To) of a partition.
type Range struct{ From, To Position }

// Contains reports whether a record at p lies in the range.
func (r Range) Contains(p Position) bool { return !p.Less(r.From) && p.Less(r.To) }

// Offsets returns the range's length, including transaction markers and aborted records.
// It is 0 if truncation made offsets go backwards.
func (r Range) Offsets() int64 { return max(0, r.To.Offset-r.From.Offset) }

func (r Range) String() string { return fmt.Sprintf("%s..%s", r.From, r.To) }

// Gap is a range of a partition whose records get no output, ever (ARCHITECTURE
// §4). A row whose origin lies in one is an orphan: it was decided and never
// committed, and the next copy of its key is NEW.
type Gap struct {
	Partition Partition
	Range
	Kind GapKind
	Note string // optional explanation
}
