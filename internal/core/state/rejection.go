package state

import (
	"encoding/hex"
	"errors"
	"time"

	"github.com/google/uuid"

	"dedupledger/ledger"
)

// Rejection is a consumer's request to take back one delivery.
type Rejection struct {
	Tenant, Key string    // from the clean record's dedup-scope and dedup-key
	ID          uuid.UUID // its dedup-id
	ReplayID    string    // its dedup-replay-id, if it has one
	// Raw selects the last delivery of a raw record in place of ID. Its epoch is ignored.
	Raw ledger.Origin
	// File selects a delivery of Tenants by its payload's SHA-256. ID then only decides among several.
	File    *[32]byte
	Tenants ledger.Tenants

	Actor, Reason string
	DryRun        bool
}

// RejectionResult is what a Rejection has done. Repeating it returns the same result.
type RejectionResult struct {
	Action    int64 // in dedup_action; 0 after a first dry run
	Repeated  bool
	ID        uuid.UUID    // the dedup-id of the delivery
	Address   string       // its raw record
	Item      string       // the raw record that got a review item, "api" for an API request, or ""
	ItemState string       // of its own review item, as in ledger.Rejection
	Row       ledger.Entry // with what its tombstone needs
}

// Errors of a Rejection, besides ledger.ErrNotFound, ledger.ErrUncommitted and ledger.ErrBehind.
var (
	ErrNotDelivered = errors.New("the ledger knows the key, but no such delivery of it")
	ErrWindowEnded  = errors.New("the key's window has ended, so its next copy is NEW anyway")
	ErrNoSuchFile   = errors.New("no delivery has the file's content")
)

// SeveralDeliveriesError means that a file's content and name do not say which delivery it is.
type SeveralDeliveriesError struct {
	Addresses []string // newest first; nil if there are too many to list
}

func (*SeveralDeliveriesError) Error() string { return "several deliveries have the file's content" }

// Rejected holds the facts of dedup_give_back.
type Rejected struct {
	Delivery    string    `json:"delivery"`
	SHA256      string    `json:"sha256"`
	Version     string    `json:"version"`
	Released    bool      `json:"released"`
	Flow        string    `json:"flow"`
	Topic       uuid.UUID `json:"topic,omitzero"`
	Partition   int32     `json:"partition"`
	Offset      int64     `json:"offset"`
	Earlier     []string  `json:"earlier"`
	EqualBefore int64     `json:"equalBefore"`
	Item        string    `json:"item,omitempty"`
	Mode        string    `json:"mode,omitempty"`

	// Release 0.7.0 wrote neither of these.
	DeliveredAt time.Time `json:"deliveredAt,omitzero"`
	Review      *Review   `json:"review,omitempty"` // nil if the rejection has no item of its own
}

// IsFirstVersion reports whether no version was delivered before this one, and nobody had to release it.
func (r *Rejected) IsFirstVersion() bool {
	return len(r.Earlier) == 0 && r.EqualBefore == 0 && !r.Released
}

// Review is what a rejection's review item shows of the delivered copy.
type Review struct {
	Epoch      int32     `json:"epoch"`
	RecordTime time.Time `json:"recordTime,omitzero"`
	ExpiresAt  time.Time `json:"expiresAt,omitzero"` // the end of its window
	Name       string    `json:"name,omitempty"`
	Envelope   string    `json:"envelope,omitempty"`
	Sender     string    `json:"sender,omitempty"`
	Feed       string    `json:"feed,omitempty"`
}

// RejectedRecord is the rejection of a Kafka record.
type RejectedRecord struct {
	Decision
	Release *Resend `json:"release"` // if a release had delivered it
}

// LastRejection is the rejection of a raw record's last rejected delivery.
type LastRejection struct {
	RejectedRecord
	RawTopic string `json:"rawTopic"` // its name
}

// Repeat makes r the release that sends the rejected delivery again.
func (d *RejectedRecord) Repeat(r *Resend) {
	r.Repeats = d.ID
	r.FirstVersion = d.Rejected.IsFirstVersion()
	r.Scope = d.Scope
	r.RowKey = d.Key
	r.FirstSeenAt = d.FirstSeenAt
	r.RawTopicID, r.SHA256 = d.Rejected.Topic, d.Rejected.SHA256
}

// Valid reports whether PostgreSQL accepts the facts.
func (r *Rejected) Valid() bool {
	if r == nil || len(r.Flow) > 40 {
		return false
	}
	_, err := hex.DecodeString(r.SHA256 + r.Version)
	return err == nil && len(r.SHA256) == 64 && len(r.Version) == 64 && len(r.Mode) <= 40 && r.Delivery != ""
}
