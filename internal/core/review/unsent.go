package review

import (
	"fmt"

	"dedupledger/ledger"
)

// UnsentSource is the format of the source-service of a watcher's notice. The ledger stores that
// header, so the queue can show the file's size without reading Kafka.
const UnsentSource = "watcher, %d bytes"

// Summary says in a line why an item is held.
func Summary(x *ledger.RecordEvent) string {
	if x.Reason == "file.too_large" { // the ledger imports this package, and must not draw in package topics
		var size int64
		if _, err := fmt.Sscanf(x.SourceService, UnsentSource, &size); err == nil {
			return fmt.Sprintf("%s: %.1f MiB (%d bytes)", Advise(x.Reason).Summary, float64(size)/(1<<20), size)
		}
	}
	return AdviseOn(x).Summary
}
