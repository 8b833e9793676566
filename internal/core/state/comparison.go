package state

import (
	"time"

	"github.com/google/uuid"
)

// ItemGroup selects the open items of one flow that are known to differ under the same rules.
type ItemGroup struct {
	TenantFlow string `json:"account"`   // tenant:flow
	HashRules  string `json:"hashRules"` // a hash mode, a name from rules.Set.HashRules, or ""
}

// ItemID identifies the review item of a raw record.
type ItemID struct {
	TopicID   uuid.UUID `json:"topicId"`
	Partition int32     `json:"partition"`
	Offset    int64     `json:"offset"`
	SeenAt    time.Time `json:"seenAt"`
}

// ItemQuery selects a page of open items.
type ItemQuery struct {
	Groups []ItemGroup `json:"groups"`
	After  ItemID      `json:"after"`
	Limit  int         `json:"limit"`
}

// OpenItem is a review item that is held only because its payload's hash differs.
type OpenItem struct {
	ItemID
	ItemGroup
	Topic      string        `json:"topic"` // the raw topic's name
	Key        string        `json:"key"`
	SHA256     string        `json:"sha256"`
	RecordTime time.Time     `json:"recordTime"`
	Last       *LastDelivery `json:"last"` // nil if no delivery can stand for the item
}

// LastDelivery is what the consumer has now of a message; see dedup_completed_delivery.
type LastDelivery struct {
	Delivery
	Name  string `json:"name"`
	Flow  string `json:"flow"`
	Waits bool   `json:"waits"` // it is not known yet, and the other fields are empty
}

// ItemResult is the outcome of one item's comparison.
type ItemResult struct {
	ItemID
	HashRules string `json:"hashRules"`
	Equals    string `json:"equals,omitempty"` // the Name of its last delivery, if the item is to be closed
}

// ItemHash is an open item's hash under the activated rules.
type ItemHash struct {
	ItemID
	Mode      string `json:"mode"`
	Canonical string `json:"canonical"`
}

// ItemPair is two open items of one message that have the same hash.
type ItemPair struct {
	First OpenItem `json:"first"`
	Later OpenItem `json:"later"`
	Equal bool     `json:"equal"` // by their payloads, so that First can stand for Later
}

// ItemResults count only while the rules of RulesAt are the active ones.
type ItemResults struct {
	RulesAt time.Time    `json:"rulesAt"`
	Items   []ItemResult `json:"items"`
	Pairs   []ItemPair   `json:"pairs,omitempty"`
}
