package ledger

import "time"

// Purged says how far purge_after has deleted one flow's rows and events from one raw partition.
// Some earlier ones may remain.
type Purged struct {
	Scope      string    // ledger scope
	TenantFlow string    // tenant:flow
	Partition  Partition // zero for API requests and imports
	Offset     int64     // no record from this offset on was purged
	Until      time.Time // nothing that was decided later was purged
}
