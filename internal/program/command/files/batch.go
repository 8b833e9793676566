package files

import (
	"fmt"

	"dedupledger/internal/keys/container"
)

// BatchWarning returns a warning if a record that is not split has several messages, and otherwise "".
func (r *Record) BatchWarning(reader container.Reader) string {
	if n := reader.Batch(r.Value).Messages; n > 1 {
		return fmt.Sprintf("%s has %d messages but gets one verdict; `dedup init --split` gives each its own", r.Source, n)
	}
	return ""
}
