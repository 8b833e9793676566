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

// paymentTypes are the built-in types whose files hold a whole payment run.
var paymentTypes = []string{"nacha", "pain.001", "pain.008"}

// IsChangedPaymentFile reports whether a held copy is another version of a known payment file.
func IsChangedPaymentFile(x *ledger.RecordEvent) bool {
	return isPaymentFile(x) && sendsAnotherVersion(cmp.Or(x.Reason, Changed))
}

// ResendsPayments reports whether the release of a DRIFT sends a known payment run once more. That
// includes a resend of the changed file, which has no item of its own.
func ResendsPayments(x *ledger.RecordEvent) bool {
	return IsChangedPaymentFile(x) || isPaymentFile(x) && x.Reason == ledger.ReasonRepeated
}

func isPaymentFile(x *ledger.RecordEvent) bool {
	document, _ := docalias.Parse(DocumentKey(x))
	return slices.Contains(paymentTypes, document.Type)
}

// sendsAnotherVersion reports whether a release for this reason sends a known document once more.
func sendsAnotherVersion(reason string) bool {
	return reason == ledger.ReasonReverted || strings.HasSuffix(Advise(reason).Action, compareFirst)
}
