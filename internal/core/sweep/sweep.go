// Package sweep holds the types that the purge job and the ledger exchange, so that the ledger
// needs no Kafka client.
package sweep

import "time"

// Table is one month of dedup_ledger, or with Events of dedup_sighting.
type Table struct {
	Events bool
	Month  time.Time
	Pages  int64
}

// Step is the result of purging some pages.
type Step struct {
	Rows, Events int64
	Backlog      bool // a filter needs all of PostgreSQL
}
