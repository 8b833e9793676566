package files

import (
	"fmt"

	"dedupledger/internal/payload/container"
)

// StaysWhole returns a warning if a record that is not split has several messages, and otherwise "".
func (r *Record) StaysWhole() string {
	if n := container.Batch(r.Value).Messages; n > 1 {
		return fmt.Sprintf("%s has %d messages but gets one verdict; `dedup init --split` gives each its own", r.Source, n)
	}
	return ""
}
