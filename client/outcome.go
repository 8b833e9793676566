package client

// Values of Sighting.Outcome.
const (
	OutcomeDuplicate  = "duplicate"
	OutcomeReview     = "review"
	OutcomeQueued     = "queued"
	OutcomeDismissed  = "dismissed"
	OutcomeReleased   = "released"
	OutcomeCorrection = "correction"
	OutcomeLost       = "lost"
	OutcomeDropped    = "dropped"
	OutcomeDeadLetter = "dead_letter"
	OutcomeRedriven   = "redriven"
	OutcomeObserved   = "observed"
	OutcomeDelivered  = "delivered"
)

// Describe says in plain words what became of the copy. It returns "" for a server that
// sends no outcome, and a code that it does not know unchanged.
func (s *Sighting) Describe() string {
	switch {
	case s.Rejection != nil && s.Rejection.SentAgain:
		return "sent again after a rejection: " + s.Rejected
	case s.Rejected != "":
		return "delivered, then rejected: " + s.Rejected
	case s.AfterRejection != "" && s.Outcome == OutcomeCorrection:
		return "delivered again after a rejection"
	case s.AfterRejection != "" && s.Outcome == OutcomeReview:
		return "awaits review after a rejection"
	}
	switch s.Outcome {
	case OutcomeDuplicate:
		return "held as a duplicate"
	case OutcomeReview:
		if s.Reason == "drift.equal_file" {
			return "the same file again, awaits review"
		}
		return "changed, awaits review"
	case OutcomeQueued:
		return "queued for release or redrive"
	case OutcomeDismissed:
		return "dismissed in review"
	case OutcomeReleased:
		return "released by an operator"
	case OutcomeCorrection:
		return "delivered as a new version"
	case OutcomeLost:
		return "meant to be passed on, but never delivered"
	case OutcomeDropped:
		return "changed, held without review"
	case OutcomeDeadLetter:
		return "unreadable, awaits review"
	case OutcomeRedriven:
		return "unreadable, then checked again"
	case OutcomeObserved:
		return "passed on in observe mode"
	case OutcomeDelivered:
		return "closed, an equal copy was passed on"
	default:
		return s.Outcome
	}
}
