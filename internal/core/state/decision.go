package state

import (
	"encoding/json"
	"time"

	"dedupledger/ledger"

	"github.com/google/uuid"
)

// Kinds of decision besides KindReopen, as in dedup_action.
const (
	KindActivate  = "config.activate"
	KindReject    = "reject"
	KindDismiss   = "dismiss"
	KindAnswer    = "feed.answer"
	KindErase     = "tenant.erase"
	KindReinstate = "tenant.reinstate"
	KindHold      = "tenant.hold"
	KindLift      = "tenant.release"
)

// KindOpen is the filter's own decision where a raw partition begins. It has no audit event.
const KindOpen = "position.open"

// Opened is the first position of a raw partition.
type Opened struct {
	TopicID   uuid.UUID      `json:"topicId"`
	Partition int32          `json:"partition"`
	Group     string         `json:"group"`
	Epoch     int32          `json:"epoch"`
	Offset    int64          `json:"offset"`
	Outputs   ledger.Outputs `json:"outputs"`
}

// Valid reports whether the ledger can store the position.
func (o *Opened) Valid() bool {
	return o != nil && o.TopicID != uuid.Nil && o.Group != "" && o.Partition >= 0 && o.Epoch >= 0 && o.Offset >= 0
}

// Decision is the receipt of an operator's decision that must survive a restore.
// dedup_decision_of builds it.
type Decision struct {
	ID     uuid.UUID `json:"id"`
	Kind   string    `json:"kind"`
	At     time.Time `json:"at"`
	Actor  string    `json:"actor"`
	Reason string    `json:"reason,omitempty"`

	Target string          `json:"place,omitempty"` // the fingerprint of an activation; the tenant of an erasure or hold
	Rules  json.RawMessage `json:"rules,omitempty"`

	// The row that a reopen closed. A reinstatement takes back the erasures after FirstSeenAt.
	Scope       string    `json:"scope,omitempty"`
	Key         string    `json:"key,omitempty"`
	FirstSeenAt time.Time `json:"firstSeenAt,omitzero"`
	ExpiresAt   time.Time `json:"expiresAt,omitzero"`

	Rejected *Rejected `json:"rejected,omitempty"` // a delivery of that row

	Dismissed *Dismissed `json:"dismissed,omitempty"`

	Feed *Feed `json:"feed,omitempty"` // of an answer

	Hold string `json:"hold,omitempty"` // the name of a legal hold

	Opened *Opened `json:"opened,omitempty"` // of the topic in Target

	Foreign bool `json:"foreign,omitempty"` // made in a ledger that the group used before this one
}

// Decisions are those in offsets [From, To) of the operator topic.
type Decisions struct {
	TopicID   uuid.UUID  `json:"topicId"`
	From      int64      `json:"from"`
	To        int64      `json:"to"`
	WrittenTo string     `json:"writtenTo"`
	Decisions []Decision `json:"decisions,omitempty"`
}

// UnwrittenDecision is a decision whose receipt is to be written, or deleted if it is nil.
type UnwrittenDecision struct {
	ID      uuid.UUID `json:"id"`
	Kind    string    `json:"kind"`
	Receipt *Decision `json:"receipt"`
}

// Erasures maps each erased tenant to the time of its last erasure.
type Erasures map[string]time.Time

// Cover reports whether a record is from before its tenant's erasure. firstSeen is that of
// its row: a duplicate of an erased row was judged before the erasure. If it is zero, as for
// a dead letter, the record's timestamp counts.
func (e Erasures) Cover(scope string, firstSeen, timestamp time.Time) bool {
	if firstSeen.IsZero() {
		firstSeen = timestamp
	}
	at, erased := e[ledger.Tenant(scope)]
	return erased && !firstSeen.After(at)
}
