package state

import (
	"time"

	"github.com/google/uuid"
)

// UnsavedItem is a review item whose records are due for the items topic.
type UnsavedItem struct {
	ItemID
	Topic     string `json:"topic"`     // the raw topic's name
	Committed bool   `json:"committed"` // its output is known to be
	Open      bool   `json:"open"`      // if not, the other fields are empty

	TenantFlow string        `json:"account"`
	Invalid    bool          `json:"invalid"`
	Rejected   bool          `json:"rejected"` // it is a rejected delivery
	SHA256     string        `json:"sha256"`
	RecordTime time.Time     `json:"recordTime"`
	Original   *LastDelivery `json:"original"` // what it is compared with, if anything
}

// UnsavedItemsSQL counts the open items that a working filter would have saved by now.
const UnsavedItemsSQL = `select count(*) from dedup_unsaved where queued_at < now() - interval '10 minutes'`

// What a saved record is to its item.
const (
	RoleHeld     = "held"     // its output in duplicates or dead-letter
	RoleRejected = "rejected" // its record in clean
	RoleRelated  = "related"  // its raw record, its original, or the file that a notice names
)

// SavedPart describes a record of the items topic. A large record is saved in several.
type SavedPart struct {
	Item   ItemID `json:"item"`
	Tenant string `json:"tenant"`
	Role   string `json:"role"`
	Part   int    `json:"part"` // from 0
	Parts  int    `json:"parts"`

	// The record that was saved.
	Source        Address   `json:"source"`
	SourceTopicID uuid.UUID `json:"sourceTopicId"`
	Epoch         int32     `json:"epoch"`
	Millis        int64     `json:"millis"` // its timestamp
	SHA256        string    `json:"sha256"` // of its value

	// The part's own record, in the index.
	Key string  `json:"key,omitempty"`
	At  Address `json:"at,omitzero"`
}

// SavedQuery asks for the record that was saved for an item in a role, or else for one of a tenant.
type SavedQuery struct {
	Item   ItemID `json:"item"` // its time does not count
	Role   string `json:"role"`
	SHA256 string `json:"sha256,omitempty"` // of the value, if it matters
	Tenant string `json:"tenant,omitempty"` // if any of its records with that value will do
}

// SavedLog is a range of a group's items topic.
type SavedLog struct {
	Topic   string    `json:"topic"`
	Group   string    `json:"group"`
	TopicID uuid.UUID `json:"topicId"`
	From    int64     `json:"from"`
	To      int64     `json:"to"`
}

// SavedProgress says how far the items topic is indexed.
type SavedProgress struct {
	Applied   int64     `json:"applied"`
	WrittenAt time.Time `json:"writtenAt"` // of the last record; zero if a roll has followed it
}

// SavedPage is what a range of the items topic changes in its index.
type SavedPage struct {
	SavedLog
	Parts     []SavedPart `json:"parts,omitempty"`
	Deleted   []string    `json:"deleted,omitempty"` // keys
	WrittenAt time.Time   `json:"writtenAt,omitzero"`
	Rolled    bool        `json:"rolled,omitempty"`
}

// SavedCheck names the keys of the items topic that are no longer needed.
type SavedCheck struct {
	Keys []string `json:"keys"`
	More bool     `json:"more"` // further keys are due for a check
}
