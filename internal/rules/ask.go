package rules

import (
	"time"

	"dedupledger/ledger"
	"dedupledger/topics"
	"dedupledger/topics/msgkey"
)

// The codes of a key that no caller of the API may give.
const (
	KeyEmpty   = "key.empty"
	KeyTooLong = "key.too_long"
)

// Asked is what the rules say of a key that an API caller names.
type Asked struct {
	Key        ledger.Key    // canonical, in its ledger scope, with the flow's window
	TTLMax     time.Duration // the longest window that the caller may ask for instead
	Entry      string        // EntryAuto, EntryKafka, EntryAPI or EntryBoth
	Durability string        // DurabilityStrict, or DurabilityFast where the API alone feeds the ledger scope
	// Shared: another flow with entry: both may feed the ledger scope, and so records of
	// Kafka: PostgreSQL alone answers.
	Shared bool
	// Claimed: this flow or another of the ledger scope is fast, so keys are claimed in Redis.
	Claimed bool
}

// Ask finds the ledger's key of a key that is known already. One that is canonical
// is taken as it is, with the date of with_date where it has one; any other is
// opaque and becomes "hdr:" and its encoded octets, as the header dedup-key does.
// The code is FlowUnknown, KeyEmpty, KeyTooLong (above msgkey.MaxExplicit octets) or "".
func (k Keyer) Ask(s topics.Scope, key string) (asked Asked, code string) {
	flow, known := k.set.Flow(s.String())
	if !known {
		return Asked{}, FlowUnknown
	}
	canonical, refused := msgkey.Explicit([]byte(key))
	switch refused {
	case "":
	case msgkey.HeaderKeyTooLong:
		return Asked{}, KeyTooLong
	default:
		return Asked{}, KeyEmpty
	}
	d := flow.Decide(canonical)
	asked = Asked{
		Key:    ledger.Key{Scope: d.LedgerScope, Key: canonical, Window: d.Window},
		TTLMax: d.TTLMax, Entry: flow.Entry, Durability: flow.Durability,
	}
	asked.Shared = asked.Entry != EntryBoth && k.set.shared.has(asked.Key.Scope)
	if asked.Entry != EntryAPI || asked.Shared { // two rules may come together so
		asked.Durability = DurabilityStrict
	}
	asked.Claimed = asked.Durability == DurabilityFast || k.set.claimed.has(asked.Key.Scope)
	return asked, ""
}
