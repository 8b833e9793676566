package ledger

// Outcome is what the filter did with a record. In observe mode it is what the filter would have done.
type Outcome uint8

// The outcomes. A new version is a delivery too, and totals count it as one.
const (
	OutcomeDelivered Outcome = iota
	OutcomeVersion
	OutcomeResend
	OutcomeReview
	OutcomeUnreadable
)

// OutcomeOf returns the outcome of a verdict and its reason code. dedup_count has the same rule.
func OutcomeOf(v Verdict, reason string) Outcome {
	switch {
	case v == New:
		return OutcomeDelivered
	case v == Invalid:
		return OutcomeUnreadable
	case IsCorrection(v, reason):
		return OutcomeVersion
	case v == Seen, reason == ReasonRepeated, reason == ReasonDropped:
		return OutcomeResend
	}
	return OutcomeReview
}

// String is the word that people read.
func (o Outcome) String() string {
	return [...]string{"delivered", "new version", "resend", "review", "unreadable"}[o]
}
