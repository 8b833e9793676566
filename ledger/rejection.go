package ledger

import (
	"time"

	"github.com/google/uuid"
)

// RejectedImport is the Origin.Client of a rejected import's review item, and starts that item's
// address. The attempt is the rejection's ID.
const RejectedImport = "import:"

// Rejection says what has become of a delivery that its consumer gave back.
type Rejection struct {
	ID          uuid.UUID
	By          Author
	DeliveredAt time.Time
	Offset      int64  // of its raw record; it orders deliveries that have the same time
	Item        string // the state of its review item, as in dedup_follow_up; "" if it has none
	SentAgain   bool   // the same record went to clean again, and that delivery is not rejected
}
