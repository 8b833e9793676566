package evidence

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"dedupledger/client"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/ledger"
)

func describeAccepted(r *ledger.Found, now time.Time) (result, detail string) {
	if r.ClosedBy == closedTakenOver {
		return "Announced", "The sending system announced the next copy in this list. Both count as one."
	}
	switch {
	case r.Origin.Ingress == ledger.IngressAPI:
		detail = r.Origin.Client + " asked and was told that it is new."
	case r.Origin.Ingress == ledger.IngressImport && r.Origin.Client == ledger.ReleaseClient:
		detail = "It was held as a copy of another message, and a reviewer released it. This row records the release, not a further arrival."
	case r.Origin.Ingress != ledger.IngressKafka:
		detail = "Imported from an earlier system."
	default:
		detail = explain.Delivery(r.Forwarded)
	}
	if r.Rejection != nil {
		detail += " " + explain.GivenBack(r.Rejection)
	}
	switch {
	case r.ClosedBy == ledger.ClosedDoubled:
		detail += " Another copy had been accepted already; a fault kept this one from being recognised."
	case !r.ClosedAt.IsZero():
		detail += " The acceptance ended at " + formatTime(r.ClosedAt) + ": " + whyClosed(r.ClosedBy) + "."
	case r.Rejected != "": // its next copy is no duplicate
	case r.Live(now):
		detail += " Copies count as duplicates until " + formatTime(r.ExpiresAt) + " UTC."
	default:
		detail += " Copies counted as duplicates until " + formatTime(r.ExpiresAt) + " UTC."
	}
	if delivered(r) {
		return "Delivered", detail
	}
	return "Accepted", detail
}

// delivered is false for an API request and an import, which send nothing.
func delivered(r *ledger.Found) bool {
	return r.Origin.Ingress == ledger.IngressKafka && r.Forwarded != ledger.ForwardedNever || r.Origin.Ingress == ledger.IngressImport && r.Origin.Client == ledger.ReleaseClient
}

func whyClosed(code string) string {
	return cmp.Or(map[string]string{
		"output.rejected": "it could not be passed on",
		"learned":         "another acceptance was found after a restore",
		"orphan":          "it was lost before it was passed on",
		"separated":       "it was moved to the keys of its own clean topic",
		"withdrawn":       "it was withdrawn",
		"reopened":        "an operator allowed another copy",
	}[code], code)
}

func describeRepeat(x *ledger.RecordEvent, original *arrival) (result, detail string) {
	of := "an accepted copy of " + formatTime(x.RowFirstSeenAt) + ", which is not listed"
	if original != nil {
		of = fmt.Sprint("copy ", original.Number)
	}
	switch {
	case x.Verdict == ledger.Invalid:
		detail = explain.Rejection(x.Reason)
	case explain.RepeatsRejected(x):
		detail = "It repeats a version that the receiver has rejected."
	case x.Reason == ledger.ReasonReverted:
		detail = "It takes a change back, and returns to an earlier version."
	case x.Reason == ledger.ReasonAfterWindow:
		detail = "It was written a whole window after " + of + "."
	case x.Reason == ledger.ReasonOtherFlow:
		detail = "It came over another flow than " + of + "."
	case x.Reason == ledger.ReasonOtherYear:
		detail = "It is dated in another year than " + of + "."
	case x.Reason == ledger.ReasonSameInvoice:
		detail = "It has another format or sender than " + of + "."
	case x.Reason == ledger.ReasonOtherRecipient:
		detail = "It names another recipient than " + of + "."
	case x.Reason == ledger.ReasonEqualFile:
		detail = "The same content as " + of + ", in another transmission."
	case x.Reason == ledger.ReasonSameBody:
		detail = "Only the envelope differs from " + of + "."
	case x.Verdict == ledger.Drift && (original == nil || original.event.Row.PayloadSHA256 != x.PayloadSHA256):
		detail = "The content differs from " + of + "."
	case original == nil:
		detail = "The same content as " + of + "."
	case original.event.Row.PayloadSHA256 == x.PayloadSHA256:
		detail = "Identical to " + of + "."
	default:
		detail = "Differs from " + of + " only in parts that the check ignores."
	}
	result = map[ledger.Outcome]string{
		ledger.OutcomeVersion: "New version", ledger.OutcomeResend: "Resend", ledger.OutcomeReview: "Sent to review", ledger.OutcomeUnreadable: "Unreadable",
	}[ledger.OutcomeOf(x.Verdict, x.Reason)]
	if x.Reason == ledger.ReasonCorrection && explain.RepeatsRejected(x) {
		result = "Delivered again"
	}
	if x.Key != "" && x.RowKey != "" && x.Key != x.RowKey {
		detail += " It came as " + x.Key + " and was recognised by another identifier."
	}
	if x.Envelope != "" && (original == nil || x.Envelope != original.event.Row.Envelope) {
		detail += " It came in the envelope " + x.Envelope + "."
	}
	return result, strings.TrimSpace(detail + " " + explain.Fate(x))
}

// decision is a row of the table of decisions.
type decision struct {
	at                  time.Time
	Actor, What, Reason string
}

// At is the time for the page.
func (d decision) At() string { return formatTime(d.at) }

// listDecisions leaves out reads of the content, which decide nothing.
func (p *page) listDecisions(s *Source) {
	listed := map[int64]bool{}
	for _, e := range s.Events {
		if a := e.Audit; a != nil && a.Kind != "payload" {
			listed[a.ID] = true
			p.Decisions = append(p.Decisions, decision{a.At, a.Actor, p.describeDecision(a), a.Reason})
		}
	}
	p.listReplays(s)
	slices.SortStableFunc(p.Decisions, func(a, b decision) int { return a.at.Compare(b.at) })
	for _, c := range p.Copies {
		if x := c.event.Record; x != nil && x.State != "" && x.State != "open" && x.DeliveredAs != ledger.DeliveredObserved && !listed[x.Action] {
			p.Missing = append(p.Missing, fmt.Sprintf("Who decided on copy %d, and why, is not available to this reader.", c.Number))
		}
	}
}

func (p *page) describeDecision(a *ledger.AuditEvent) string {
	what := "a copy"
	if a.Target != "" { // a failed decision has closed no item
		what = "the copy at " + a.Target
	}
	for _, c := range p.Copies {
		// A release also closes the items of equal copies, which it does not send.
		if x := c.event.Record; x != nil && x.Action == a.ID && (a.Kind != "release" || x.Outcome() != client.OutcomeDelivered) {
			what = fmt.Sprint("copy ", c.Number)
			break
		}
	}
	text := cmp.Or(map[string]string{
		"release": "Pass on " + what,
		"dismiss": "Set aside " + what,
		"redrive": "Check " + what + " again",
		"close":   "Close the review of " + what,
		"reject":  "Take back the delivery of " + what,
		"reopen":  "Accept the next copy as new",
	}[a.Kind], a.Kind)
	if outcome := (&client.Action{Detail: a.Detail}).Outcome(); outcome != "done" {
		text += " (" + outcome + ")"
	}
	return text
}
