package ledger

import "dedupledger/internal/core/docalias"

// Verdict is the ledger's decision on a record.
type Verdict uint8

// The verdicts; the zero value is none.
const (
	New Verdict = iota + 1
	Seen
	Drift
	Invalid
)

// String is the spelling in headers, metrics and tables.
func (v Verdict) String() string {
	switch v {
	case New:
		return "NEW"
	case Seen:
		return "SEEN"
	case Drift:
		return "DRIFT"
	case Invalid:
		return "INVALID"
	default:
		return "NONE"
	}
}

// Reason codes of duplicates. ReasonAlias applies only if no other does.
const (
	ReasonAlias          = "alias"                 // SEEN through an alias, or DRIFT through one under hash: raw
	ReasonNotComparable  = "hash.not_comparable"   // DRIFT: the bytes differ and the copies were hashed in different modes, so only a review can tell whether that matters
	ReasonReverted       = "drift.reverted"        // DRIFT: the message goes back to an earlier version, in a new envelope or after a release. It may equal the first copy
	ReasonRejected       = "drift.rejected"        // DRIFT: the consumer has rejected this version, which had needed a release, has a later one, or came before the rejection; or it has rejected all versions. It may equal the first copy. A rejected delivery's own review item has this code too
	ReasonLate           = "drift.late"            // DRIFT: a declared change is over five minutes older than the last delivered version, which came on another partition
	ReasonAfterWindow    = "drift.after_window"    // DRIFT: its timestamp is a whole window after the first copy's, so it may be a new message. Or a document has come again after its built-in window, with a date before that window's end. It may equal the first copy, and needs a review whatever on_drift says
	ReasonOtherDocument  = "drift.other_document"  // DRIFT: another document has reused a control number or transport ID. It needs a review whatever on_drift says
	ReasonOtherFlow      = "drift.other_flow"      // DRIFT: the document has come over another flow of its tenant, and one of the two is no channel. It may equal that copy, and needs a review whatever on_drift says
	ReasonOtherYear      = "drift.other_year"      // DRIFT: an invoice or payment has come with this number and a date in the year before or after, within 60 days. It needs a review whatever on_drift says
	ReasonSameInvoice    = "drift.same_invoice"    // DRIFT: an invoice with this seller's VAT ID, number and year has come in another format, or from another sender with other content. It needs a review, except under on_drift: drop
	ReasonOtherRecipient = "drift.other_recipient" // DRIFT: an invoice with this seller's VAT ID, number and year has come for another recipient ID. It may equal that copy, and needs a review whatever on_drift says
	ReasonOtherSyntax    = "drift.other_syntax"    // DRIFT: a delivered invoice has come again over the same amount, as CII in place of UBL or the reverse
	ReasonSameBody       = "drift.same_body"       // DRIFT: a payment without a number, a stock adjustment, a call-off, a batch of claims or an IDoc has come again in another envelope. It needs a review whatever on_drift says
	ReasonEqualFile      = "drift.equal_file"      // DRIFT: a file without a number equals an earlier one, perhaps but for its last line end, or a PDF of an earlier package, and no transport ID shows that it is a resend. It needs a review whatever on_drift says, until its feed has an answer
)

// Reason codes of a DRIFT that opens no review item. They replace any other reason.
const (
	ReasonCorrection = "correction"     // DRIFT that goes to clean, as a declared change or under on_drift: pass
	ReasonRepeated   = "drift.repeated" // DRIFT held without a review, because an equal payload was delivered or has a review item
	ReasonDropped    = "drift.dropped"  // DRIFT held without a review, under on_drift: drop
)

// IsCorrection reports whether a verdict and its reason send a changed payload to clean.
func IsCorrection(v Verdict, reason string) bool { return v == Drift && reason == ReasonCorrection }

// Decide computes the verdict from a registration and the row that the ledger
// returned. It is pure.
func Decide(r *Registration, res *Result) (Verdict, string) {
	if r.IsTombstone() {
		return New, r.Reason
	}
	if r.IsHeldTombstone() || r.IsHeldEmptyFile() {
		return Seen, r.Reason
	}
	if len(r.Keys) == 0 {
		return Invalid, r.Reason
	}
	if res.Refused != "" {
		return Invalid, res.Refused
	}
	v, reason := JudgeResult(r, res)
	if v == New && r.IsUnkeyed() {
		reason = Unkeyed
	}
	return v, reason
}

// JudgeResult returns the verdict for a registration's result.
func JudgeResult(r *Registration, res *Result) (v Verdict, reason string) {
	v, reason = Judge(r, &res.Entry)
	if v == New && r.Document.Kind == docalias.CopyFile {
		return New, ReasonFeedCounts
	}
	if res.Held {
		return Seen, ReasonFeedRepeats
	}
	if v != New && res.Drift != "" {
		return Drift, res.Drift
	}
	if reason == "" && v != New && res.Matched != "" {
		reason = ReasonAlias
	}
	return v, reason
}

// Judge returns the verdict on a record given its key's live row, and an optional reason
// code. It is pure, so crashes, aborts, zombies and batch boundaries cannot change the
// result.
func Judge(r *Registration, e *Entry) (v Verdict, reason string) {
	if e.Origin == r.Origin {
		return New, ""
	}
	if e.PayloadSHA256 == r.PayloadSHA256 {
		return Seen, ""
	}
	if e.HashMode != r.HashMode {
		return Drift, ReasonNotComparable
	}
	if r.HashMode == HashRaw {
		return Drift, ""
	}
	if e.CanonicalSHA256 == r.CanonicalSHA256 {
		return Seen, ""
	}
	return Drift, "hash." + r.HashMode
}
