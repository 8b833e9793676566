package evidence

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"dedupledger/client"
	"dedupledger/ledger"
)

func describeAccepted(r *ledger.Found, now time.Time) (result, detail string) {
	if r.ClosedBy == closedTakenOver {
		return "Announced", "The sending system announced the next copy in this list. Both count as one."
	}
	switch {
	case r.Origin.Gate == ledger.IngressAPI:
		detail = r.Origin.Client + " asked and was told that it is new."
	case r.Origin.Gate != ledger.IngressKafka:
		detail = "Imported from an earlier system."
	default:
		detail = delivery(r.Forwarded)
	}
	switch {
	case r.ClosedBy == ledger.ClosedDoubled:
		detail += " Another copy had been accepted already; a fault kept this one from being recognised."
	case !r.ClosedAt.IsZero():
		detail += " The acceptance ended at " + formatTime(r.ClosedAt) + ": " + whyClosed(r.ClosedBy) + "."
	case r.Live(now):
		detail += " Copies count as duplicates until " + formatTime(r.ExpiresAt) + " UTC."
	default:
		detail += " Copies counted as duplicates until " + formatTime(r.ExpiresAt) + " UTC."
	}
	return "Accepted", detail
}

func delivery(f ledger.Forwarded) string {
	switch f {
	case ledger.ForwardedCommitted:
		return "Passed on."
	case ledger.ForwardedPending:
		return "Not yet confirmed as passed on."
	case ledger.ForwardedNever:
		return "Never passed on, because of a fault."
	default:
		return "Whether it was passed on is unknown."
	}
}

func whyClosed(code string) string {
	return cmp.Or(map[string]string{
		"output.rejected": "it could not be passed on",
		"learned":         "an earlier acceptance was found after a restore",
		"orphan":          "it was lost before it was passed on",
		"withdrawn":       "it was withdrawn",
		"reopened":        "an operator allowed another copy",
	}[code], code)
}

// describeRepeat does not say that a duplicate was held back: the ledger does not record whether
// its flow was only observed.
func describeRepeat(x *ledger.Sighting, original *arrival) (result, detail string) {
	of := "an accepted copy of " + formatTime(x.RowFirstSeenAt) + ", which is not listed"
	if original != nil {
		of = fmt.Sprint("copy ", original.Number)
	}
	switch {
	case x.Verdict == ledger.Invalid:
		result, detail = "Rejected", "It could not be checked (code "+x.Reason+")."
	case x.Verdict == ledger.Drift:
		result, detail = "Changed", "The content differs from "+of+"."
	case original == nil:
		result, detail = "Duplicate", "The same content as "+of+"."
	case original.event.Row.PayloadSHA256 == x.PayloadSHA256:
		result, detail = "Duplicate", "Identical to "+of+"."
	default:
		result, detail = "Duplicate", "Differs from "+of+" only in parts that the check ignores."
	}
	if x.Key != "" && x.RowKey != "" && x.Key != x.RowKey {
		detail += " It came as " + x.Key + " and was recognised by another identifier."
	}
	return result, detail + fate(x)
}

func fate(x *ledger.Sighting) string {
	switch {
	case x.State == "open":
		return " Awaits a decision."
	case x.State == "released":
		return " Passed on by decision."
	case x.State == "dismissed":
		return " Set aside by decision."
	case x.State == "redriven":
		return " Submitted for a new check by decision."
	case x.Reason == ledger.ReasonCorrection:
		return " A correction, by rule. " + delivery(x.Forwarded)
	case x.Reason == ledger.ReasonDropped:
		return " Set aside by rule."
	case x.Verdict == ledger.Drift:
		return " Not reviewed on its own."
	}
	return ""
}

// decision is a row of the table of decisions.
type decision struct{ At, Actor, What, Reason string }

// listDecisions leaves out reads of the content, which decide nothing.
func (p *page) listDecisions(s *Source) {
	listed := map[int64]bool{}
	for _, e := range s.Events {
		if a := e.Act; a != nil && a.Kind != "payload" {
			listed[a.ID] = true
			p.Decisions = append(p.Decisions, decision{formatTime(a.At), a.Actor, p.describeDecision(a), a.Reason})
		}
	}
	for _, c := range p.Copies {
		if x := c.event.Sighting; x != nil && x.State != "" && x.State != "open" && !listed[x.Action] {
			p.Missing = append(p.Missing, fmt.Sprintf("Who decided on copy %d, and why, is not available to this reader.", c.Number))
		}
	}
}

func (p *page) describeDecision(a *ledger.AuditEvent) string {
	what := "a copy"
	if i := slices.IndexFunc(p.Copies, func(c *arrival) bool { return c.event.Sighting != nil && c.event.Sighting.Action == a.ID }); i >= 0 {
		what = fmt.Sprint("copy ", p.Copies[i].Number)
	}
	text := cmp.Or(map[string]string{
		"release": "Pass on " + what,
		"dismiss": "Set aside " + what,
		"redrive": "Check " + what + " again",
		"reopen":  "Accept the next copy as new",
	}[a.Kind], a.Kind)
	if outcome := (&client.Action{Detail: a.Detail}).Outcome(); outcome != "done" {
		text += " (" + outcome + ")"
	}
	return text
}
