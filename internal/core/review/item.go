package review

import (
	"cmp"
	"strings"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
)

const comparePayloads = "Release it if the receiver needs this payload, as with a correction or another message under a reused key. Otherwise dismiss it."

// AdviseOn is Advise for one item. A reason's group can mix documents and other messages, but
// an item's key tells which it is.
func AdviseOn(x *ledger.RecordEvent) Advice {
	if x.AfterPause {
		return AdviseAfterPause()
	}

	reason := cmp.Or(x.Reason, Changed)
	advice := Advise(reason)
	if IsChangedPaymentFile(x) {
		return Advice{"Another version of a known payment file", ChangedPayments}
	}
	if HasProducersKey(x) {
		return forProducersKeys(reason)
	}
	if advice.Action != compareFirst || reason == ledger.ReasonAlias {
		return advice
	}

	switch reason {
	case Changed:
		advice.Summary = "Same number, but the file differs"
	default:
		advice.Summary = "Same number, different content or envelope"
	}
	return advice
}

// forProducersKeys is Advise without the words for documents and files.
func forProducersKeys(reason string) Advice {
	advice := Advise(reason)
	facts, compares := strings.CutSuffix(advice.Action, compareFirst)
	switch {
	case !compares || reason == ledger.ReasonAlias:
	case facts == "":
		return Advice{"Same key, different payload", comparePayloads}
	default:
		advice.Action = facts + comparePayloads
	}
	return advice
}

// Kinds says what is among the items of a group.
type Kinds struct {
	Documents bool // or files; otherwise each item has its producer's key
	Payments  bool
}

// Add notes an item.
func (k *Kinds) Add(x *ledger.RecordEvent) {
	k.Documents = k.Documents || !HasProducersKey(x)
	k.Payments = k.Payments || k.Documents && isPaymentFile(x)
}

// AdviseOnGroup is Advise for the items that a group has.
func AdviseOnGroup(g *Group) Advice {
	if !g.Documents {
		return forProducersKeys(g.Reason)
	}

	advice := Advise(g.Reason)
	if g.Payments && sendsAnotherVersion(g.Reason) {
		advice.Action += paymentsInGroup
	}
	return advice
}

// WhenChanged returns the general advice for a copy whose payload differs.
func WhenChanged(x *ledger.RecordEvent) string {
	switch {
	case IsChangedPaymentFile(x):
		return ChangedPayments
	case HasProducersKey(x):
		return comparePayloads
	}
	return compareFirst
}

// HasProducersKey reports whether a copy is known by a header or a field that its flow names, and
// not as a document or a file.
func HasProducersKey(x *ledger.RecordEvent) bool {
	if DocumentNumbers(DocumentKey(x)) != nil || DocumentNumbers(x.Matched) != nil {
		return false
	}
	return IsProducerID(x.Key)
}

// IsWholeBatch reports whether a held copy is a batch that was not split into its documents.
func IsWholeBatch(x *ledger.RecordEvent) bool {
	return x.Verdict == ledger.Drift && docalias.IsBatch(DocumentKey(x))
}
