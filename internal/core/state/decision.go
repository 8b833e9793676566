package state

import (
	"encoding/json"
	"time"

	"github.com/google/uuid"

	"dedupledger/ledger"
)

// Kinds of decision besides KindReopen and KindReplay, as in dedup_action.
const (
	KindActivate  = "config.activate"
	KindReject    = "reject"
	KindDismiss   = "dismiss"
	KindAnswer    = "feed.answer"
	KindErase     = "tenant.erase"
	KindReinstate = "tenant.reinstate"
	KindHold      = "tenant.hold"
	KindLift      = "tenant.release"
	KindSkip      = "skip"
	KindAdopt     = "adopt"
	KindRenew     = "secret.renew"
)

// Kinds of decision without an audit event.
const (
	KindOpen    = "position.open" // the filter's own decision where a raw partition begins
	KindSignOut = "session.end"   // Target is the ID of a console's session, which lasts until ExpiresAt
)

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

	// Of the topic or partition in Target.
	Opened  *Opened  `json:"opened,omitempty"`
	Skipped *Skipped `json:"skipped,omitempty"`
	Adopted *Adopted `json:"adopted,omitempty"`

	Cancelled string `json:"cancelled,omitempty"` // the ID of a replay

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
