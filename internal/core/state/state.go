// Package state defines what operator actions store in PostgreSQL and in the operator
// topic. The JSON names are a stored format, and SQL reads some of them.
package state

import (
	"time"

	"github.com/google/uuid"

	"dedupledger/client"
	"dedupledger/ledger"
)

// Kinds of action, as in dedup_action.
const (
	KindRelease = "release"
	KindRedrive = "redrive"
	KindReopen  = "reopen"
	KindReplay  = "replay"
)

// States of a resend.
const (
	Queued = "queued"
	Sent   = "sent"
	Failed = "failed"
)

// Address locates a Kafka record.
type Address struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
}

// Resend is the release or redrive of one held record.
type Resend struct {
	ID      uuid.UUID `json:"id"` // the same for every request that names this record
	Kind    string    `json:"kind"`
	Actor   string    `json:"actor"`
	Reason  string    `json:"reason"`
	Address string    `json:"place"` // as the operator typed it
	Held    Address   `json:"held"`  // in duplicates or dead-letter
	Raw     Address   `json:"raw"`
	SHA256  string    `json:"sha256"`
	Scope   string    `json:"scope"` // ledger scope
	Key     string    `json:"key"`

	// Release 0.2.0 wrote none of these.
	RawTopicID  uuid.UUID `json:"rawTopicId,omitzero"`
	Original    string    `json:"original,omitempty"`   // identifies the accepted message of which a released record is a copy
	FirstSeenAt time.Time `json:"firstSeenAt,omitzero"` // the window of that message
	ExpiresAt   time.Time `json:"expiresAt,omitzero"`
	Again       bool      `json:"again,omitempty"` // release it even if its payload was released before

	// Release 0.3.0 wrote none of these.
	ExpectState  string    `json:"expectState,omitempty"` // of the review item, as the actor saw it
	Matched      string    `json:"matched,omitempty"`     // as the header dedup-matched
	RowKey       string    `json:"rowKey,omitempty"`      // primary key of the accepted message
	Document     *Document `json:"document,omitempty"`
	RegisteredAt time.Time `json:"registeredAt,omitzero"` // of the rows that Document got, if it is another document

	// Follows names the corrections that went to clean before a release. Times cannot tell after a
	// restore, because a recovered correction has the time of its recovery.
	Follows []string `json:"follows,omitempty"`

	Reverts bool `json:"-"` // the copy was held as ledger.ReasonReverted

	VersionOf uuid.UUID `json:"versionOf,omitzero"` // as the header dedup-version-of; 0.4.0 did not write it
	KeyedAt   time.Time `json:"-"`                  // the rules of this time judge the document's versions; zero means today's
	HeldKeys  []string  `json:"-"`                  // the held copy's aliases and matched key

	TenantFlow string `json:"account,omitempty"` // tenant:flow; 0.5.0 did not write it

	// EqualFile says that the copy was held as an equal file. Its release is a message of its
	// own, for which no equal delivery stands in.
	EqualFile bool `json:"equalFile,omitempty"`

	// Neighbor says that the copy was held with the row of another flow or year. Its release belongs to its own key.
	Neighbor bool `json:"-"`

	// AsIs says that the release sends a dead letter, whose contents the filter has not read.
	AsIs bool `json:"asIs,omitempty"`

	SameBody bool `json:"-"` // the copy was held as ledger.ReasonSameBody

	// Repeats is the ID of the rejection whose delivery this release sends again. Held is then in clean.
	Repeats uuid.UUID `json:"repeats,omitzero"`
	Replay  string    `json:"replay,omitempty"` // the ID of the replay that has sent it, if one has
	Caution string    `json:"-"`                // as client.ResendResult.CautionCode

	FirstVersion bool `json:"-"` // it repeats the rejected first version of its message, so nothing in it has changed

	// Only the topic is known before the record is sent.
	To        Address   `json:"to"`
	ToTopicID uuid.UUID `json:"toTopicId"`
	SentAt    time.Time `json:"sentAt"`
}

// Document is a released record under the rules of the time of its release.
type Document struct {
	Scope     string   `json:"scope"` // ledger scope
	Flow      string   `json:"flow"`
	Keys      []string `json:"keys"`
	Seconds   int64    `json:"seconds"` // of the window
	Mode      string   `json:"mode"`
	Canonical string   `json:"canonical,omitempty"`
	Kind      string   `json:"kind,omitempty"` // with Envelope, as in ledger.Document
	Envelope  string   `json:"envelope,omitempty"`
	Elsewhere []Row    `json:"elsewhere,omitempty"` // its keys under other rules
	Observed  []string `json:"observed,omitempty"`  // the channels in observe mode, unless its own is

	// As in ledger.Document. A numbered document has only Date and Sender.
	Date       string    `json:"date,omitempty"`
	Sender     string    `json:"sender,omitempty"`
	Feed       string    `json:"feed,omitempty"`
	Name       string    `json:"name,omitempty"`
	State      bool      `json:"state,omitempty"`
	RecordTime time.Time `json:"recordTime,omitzero"`

	// Compared says, by their SHA-256, whether delivered payloads equal this one under these rules.
	// An entry is nil if the payload is unreadable. Without the map, only stored hashes count.
	Compared map[string]*bool `json:"-"`
	Revised  bool             `json:"-"` // as ledger.Registration.HashRevised
}

// Row names the rows of a key.
type Row struct {
	Scope string `json:"scope"`
	Key   string `json:"key"`
}

// Delivery is a record that went to clean.
type Delivery struct {
	SHA256     string    `json:"sha256"`
	Raw        string    `json:"raw"`   // its address, by topic ID or name
	Topic      string    `json:"topic"` // the raw topic's name
	Original   bool      `json:"original"`
	At         time.Time `json:"at"`
	RecordTime time.Time `json:"recordTime"`
	Last       bool      `json:"last"` // no other delivery is left to compare
}

// Steps at which a resend is compared with the ledger; see dedup_advance_resend.
const (
	StepLook = "look"
	StepAsk  = "ask"
	StepSend = "send"
)

// Held is what the ledger knows about the record of a resend.
type Held struct {
	State        string        `json:"state"` // of its review item, or ""
	By           ledger.Author `json:"by"`    // that set State
	RowKey       string        `json:"rowKey"`
	How          string        `json:"how"` // what stands against a release, from dedup_delivered or dedup_superseded; "unknown"; or ""
	DeliveredAt  time.Time     `json:"deliveredAt"`
	RegisteredAt time.Time     `json:"registeredAt"`
	Follows      []string      `json:"follows"`
	Compare      *Delivery     `json:"compare"` // if set, there is no answer until it is in Document.Compared
	VersionOf    uuid.UUID     `json:"-"`       // only at StepSend
	Caution      string        `json:"caution"` // see dedup_caution

	Neighbor bool `json:"neighbor"` // as in Resend

	// ChangeBack says that another version has followed the equal delivery.
	ChangeBack bool `json:"changeBack"`
}

// RawTopic is a raw topic in which the filter has decided an address.
type RawTopic struct {
	ID     uuid.UUID `json:"id"`
	Name   string    `json:"name"`
	Reused bool      `json:"reused"` // Name does not identify the record
	SHA256 string    `json:"sha256"` // of the record, if it has a review item
}

// ResendStatus is a row of dedup_resend.
type ResendStatus struct {
	Resend
	State   string `json:"state"`
	Action  int64  `json:"action"`
	Code    string `json:"code"` // of a failure
	Error   string `json:"error"`
	Verdict string `json:"verdict"` // of a redriven record, once the filter has committed it
}

// Range is the offsets [From, To) of a partition, of which those before Next were read.
type Range struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	From      int64  `json:"from"`
	Next      int64  `json:"next"`
	To        int64  `json:"to"`
}

// Replay is a replay's fixed range and committed progress.
type Replay struct {
	ID          string                 `json:"id"`
	Fingerprint string                 `json:"fingerprint"` // of the selection as it was typed
	Selection   client.ReplaySelection `json:"selection"`   // with absolute times; see Selected
	Actor       string                 `json:"actor"`
	Reason      string                 `json:"reason"`
	StartedAt   time.Time              `json:"startedAt"`
	TopicID     uuid.UUID              `json:"topicId"`
	RawTopics   []uuid.UUID            `json:"rawTopics,omitempty"` // of a replay from clean: the raw topics that feed it

	// ByDelivery says that Selection has times of deliveries, not of records. Releases up to 0.12.0 did not write it.
	ByDelivery bool `json:"byDelivery,omitempty"`

	Seq      int64               `json:"seq"` // committed transactions
	Ranges   []Range             `json:"ranges"`
	Counts   client.ReplayCounts `json:"counts"`
	Notes    []string            `json:"notes"`
	Finished bool                `json:"finished"`
}

// Replayed counts what one transaction of a replay sent to a clean topic. It is a receipt of its
// own, because a total for each of a hub's scopes would not fit into every receipt of the Replay.
type Replayed struct {
	ID          string           `json:"id"` // the replay's ID and Seq
	At          time.Time        `json:"at"`
	TenantFlows map[string]int64 `json:"accounts"` // by tenant:flow
}

// ReplayStatus is a row of dedup_replay.
type ReplayStatus struct {
	Replay
	State      string `json:"state"`
	Error      string `json:"error"`
	Rate       int    `json:"rate"`
	Background bool   `json:"background"` // a filter runs it, not a command
	Leased     bool   `json:"leased"`
	Overlap    string `json:"-"` // as in client.Replay
}

// Receipts are the contents of offsets [From, To) of the operator topic.
type Receipts struct {
	TopicID  uuid.UUID  `json:"topicId"`
	From     int64      `json:"from"`
	To       int64      `json:"to"`
	Resends  []Resend   `json:"resends,omitempty"`
	Replays  []Replay   `json:"replays,omitempty"`
	Replayed []Replayed `json:"replayed,omitempty"`
}

// Query selects the contents of a Snapshot.
type Query struct {
	Journal uuid.UUID   `json:"journal"` // ID of the operator topic
	Resends []uuid.UUID `json:"resends,omitempty"`
	Hashes  []string    `json:"hashes,omitempty"` // the releases of payloads with these hashes
	From    string      `json:"from,omitempty"`   // the sent releases of this raw topic
	Replay  string      `json:"replay"`
	Pending bool        `json:"pending"` // the oldest queued resends, and running replays
	Replays bool        `json:"replays"` // running replays, then the newest
}

// Snapshot is the result of one statement, so it includes every receipt before Applied.
type Snapshot struct {
	Applied int64          `json:"applied"`
	Resends []ResendStatus `json:"resends"`
	Replays []ReplayStatus `json:"replays"`
}

// Verdict is what the filter decided about a raw record. It is zero if that is unknown.
type Verdict struct {
	Verdict     ledger.Verdict
	Uncommitted bool // the filter's committed offset has not passed the record
	Correction  bool // a DRIFT that went to clean
	// The record's row, if it was NEW or a correction.
	TenantFlow, Key        string
	FirstSeenAt, ExpiresAt time.Time
	VersionOf              uuid.UUID // the dedup-id that a correction named
	RepeatedID             uuid.UUID // as in ledger.Entry
}
