// Package sweep holds the types that the purge job and the ledger exchange, so that the ledger
// needs no Kafka client.
package sweep

import "time"

// The partitioned tables, in the order in which they are swept.
const (
	Packs  = "dedup_pack" // its events are unpacked, and then deleted with their rows
	Rows   = "dedup_ledger"
	Events = "dedup_sighting"
)

// Table is one month of Packs, Rows or Events.
type Table struct {
	Parent string
	Month  time.Time
	Pages  int64
}

// Step is the result of purging some pages.
type Step struct {
	Rows, Events int64
	Unpacked     int64 // events
	Backlog      bool  // a filter needs all of PostgreSQL
}
