package review

import (
	"cmp"
	"slices"
	"strings"

	"dedupledger/internal/core/docalias"
	"dedupledger/ledger"
)

// ChangedPayments is the advice for a changed payment file. A corrected invoice replaces the first
// one, but a bank executes both files.
const ChangedPayments = "This is a payment file, and a release sends all its payments again, also the unchanged ones. " +
	"Release it only if the bank or receiver confirms that it has not executed the earlier file, and will not. " +
	"Otherwise dismiss it, and ask the partner for a new file with only the changed payments."

// paymentsInGroup ends the advice for a reason's group, if it holds such a file.
const paymentsInGroup = " Open each payment file first, because its release sends all its payments again."

// IsChangedPaymentFile reports whether a held copy may be another version of a known payment file.
func IsChangedPaymentFile(x *ledger.RecordEvent) bool {
	return isPaymentFile(x) && mayBeChangedCopy(x)
}

// ResendsPayments reports whether the release of a DRIFT may send a known payment run once more. That
// includes a resend of the changed file, which has no item of its own, and a copy after the window. byContent
// says that the payload orders payments, which a producer's ID or a declared type's name does not show.
func ResendsPayments(x *ledger.RecordEvent, byContent bool) bool {
	isKnown := mayBeChangedCopy(x) || x.Reason == ledger.ReasonRepeated || x.Reason == ledger.ReasonAfterWindow
	return isKnown && (byContent || isPaymentFile(x))
}

// mayBeChangedCopy includes another document under a used ID, unless its own number tells it from the
// first and only a control number has joined them.
func mayBeChangedCopy(x *ledger.RecordEvent) bool {
	if x.Reason != ledger.ReasonOtherDocument {
		return sendsAnotherVersion(cmp.Or(x.Reason, Changed))
	}
	hasNumber := DocumentNumbers(DocumentKey(x)) != nil
	return !hasNumber || IsProducerID(cmp.Or(x.Matched, x.Key))
}

// isPaymentFile goes by the type that a key names: that of a document, of an unnumbered message's body, or of an IDoc.
func isPaymentFile(x *ledger.RecordEvent) bool {
	const typeField = 2 // after the sender and the recipient

	return slices.ContainsFunc(append(strings.Fields(x.Aliases), x.Key), func(key string) bool {
		fields := strings.Split(key, "/")
		namesType := docalias.Is(key) || strings.HasPrefix(key, docalias.BodyPrefix) || strings.HasPrefix(key, "idoc:")
		return namesType && len(fields) > typeField && docalias.OrdersPayments(fields[typeField])
	})
}

// sendsAnotherVersion reports whether a release for this reason sends a known document once more.
func sendsAnotherVersion(reason string) bool {
	return reason == ledger.ReasonReverted || strings.HasSuffix(Advise(reason).Action, compareFirst)
}
