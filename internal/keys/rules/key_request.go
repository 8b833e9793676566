package rules

import (
	"time"

	"dedupledger/internal/core/msgkey"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Reason codes for invalid keys in API requests.
const (
	KeyEmpty   = "key.empty"
	KeyTooLong = "key.too_long"
)

// Asked holds the settings that apply to a key in an API request.
type Asked struct {
	Key        ledger.Key    // canonical, in its ledger scope, with the flow's window
	TTLMax     time.Duration // the longest window that the caller may ask for instead
	Entry      string        // EntryAuto, EntryKafka, EntryAPI or EntryBoth
	Durability string        // DurabilityStrict, or DurabilityFast where the API alone feeds the ledger scope
	// Shared means that another flow with entry: both may write Kafka records to this ledger
	// scope, so only PostgreSQL may answer.
	Shared bool
	// Claimed means that a flow of this ledger scope is fast, so keys are reserved in Redis.
	Claimed bool
	OnDrift ledger.OnDrift
}

// Ask resolves a client-supplied key. A canonical key is used unchanged, including any
// with_date suffix. Other text is encoded under "hdr:", like the dedup-key header. code is
// FlowUnknown, KeyEmpty, KeyTooLong (over msgkey.MaxExplicit bytes) or "".
func (k Keyer) Ask(s topics.Scope, key string) (asked Asked, code string) {
	flow, known := k.set.Flow(s.String())
	if !known {
		return Asked{}, FlowUnknown
	}
	full, refused := flow.set.version.FullExplicit([]byte(key))
	switch refused {
	case "":
	case msgkey.HeaderKeyTooLong:
		return Asked{}, KeyTooLong
	default:
		return Asked{}, KeyEmpty
	}
	d := flow.Decide(full)
	asked = Asked{
		Key:    ledger.Key{Scope: d.LedgerScope, Key: flow.set.version.Shorten(full), Window: d.Window},
		TTLMax: d.TTLMax, Entry: flow.Entry, Durability: flow.Durability, OnDrift: d.OnDrift,
	}
	asked.Shared = asked.Entry != EntryBoth && flow.set.shared.has(asked.Key.Scope)
	if asked.Entry != EntryAPI || asked.Shared { // possible when two rules combine
		asked.Durability = DurabilityStrict
	}
	asked.Claimed = asked.Durability == DurabilityFast || flow.set.claimed.has(asked.Key.Scope)
	return asked, ""
}
