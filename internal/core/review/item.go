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
func AdviseOn(x *ledger.Sighting) Advice {
	if x.AfterPause {
		return AdviseAfterPause()
	}

	reason := cmp.Or(x.Reason, Changed)
	advice := Advise(reason)
	advice.Action = strings.TrimSuffix(advice.Action, paymentsInGroup)
	if IsChangedPaymentFile(x) {
		return Advice{"Another version of a known payment file", ChangedPayments}
	}
	if advice.Action != compareFirst || reason == ledger.ReasonAlias {
		return advice
	}

	switch {
	case HasProducersKey(x):
		return Advice{"Same key, different payload", comparePayloads}
	case reason == Changed:
		advice.Summary = "Same number, but the file differs"
	default:
		advice.Summary = "Same number, different content or envelope"
	}
	return advice
}

// WhenChanged returns the general advice for a copy whose payload differs.
func WhenChanged(x *ledger.Sighting) string {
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
func HasProducersKey(x *ledger.Sighting) bool {
	if DocumentNumbers(DocumentKey(x)) != nil || DocumentNumbers(x.Matched) != nil {
		return false
	}
	return IsProducerID(x.Key)
}

// IsWholeBatch reports whether a held copy is a batch that was not split into its documents.
func IsWholeBatch(x *ledger.Sighting) bool {
	return x.Verdict == ledger.Drift && docalias.IsBatch(DocumentKey(x))
}
