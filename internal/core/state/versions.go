package state

import "time"

// Delivered names a record that went to clean by its message's row.
type Delivered struct {
	Scope       string    `json:"scope"` // ledger scope
	Keys        []string  `json:"keys"`  // the record's own
	FirstSeenAt time.Time `json:"first"`
}

// Version is a correction or release that replaced an earlier payload of its document.
type Version struct {
	Raw        Address   `json:"raw"`
	SHA256     string    `json:"sha256"`
	TenantFlow string    `json:"account"`
	Keys       []string  `json:"keys"`
	RecordTime time.Time `json:"recordTime"` // zero if unknown
}
