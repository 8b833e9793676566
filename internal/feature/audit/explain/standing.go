package explain

import (
	"slices"

	"dedupledger/client"
	"dedupledger/ledger"
)

// RejectionOf returns the rejection of a row's or event's own delivery, or nil.
func RejectionOf(e *ledger.Event) *ledger.Rejection {
	switch {
	case e.Row != nil:
		return e.Row.Rejection
	case e.Record != nil:
		return e.Record.Rejection
	}
	return nil
}

// stands reports whether the consumer has a delivered copy, given its rejection or nil.
func stands(r *ledger.Rejection) bool { return r == nil || r.SentAgain }

// AfterRejection says who has rejected a delivery and why, and what has become of it.
func AfterRejection(r *ledger.Rejection) string {
	words := "Rejected by " + r.By.Actor + ": " + sentence(r.By.Reason)
	switch {
	case r.SentAgain, r.Item == client.ItemRepeated:
		return words + " It has been delivered again."
	case r.Item == client.ItemReplaced:
		return words + " A later version has replaced it."
	case r.Item == client.ItemHeld:
		return words + " The partner's resend went to review."
	case r.Item == ledger.ActDismissed:
		return words + " A reviewer has decided not to send it again."
	case r.Item == "":
		return words
	}
	return words + " Waiting for a resend."
}

// Standing says in a sentence where a message stands, by its whole history. about is the copy that a
// clerk may want to act on, or nil.
func Standing(events []ledger.Event) (words string, about *ledger.Event) {
	var row *ledger.Found
	for i := range events {
		if events[i].Row != nil {
			row = events[i].Row
		}
	}
	if row == nil {
		return "", nil
	}

	var waiting, rejected *ledger.Event
	overtaken := false // a copy that arrived after the waiting one was delivered
	for i := range events {
		e := &events[i]
		if r := RejectionOf(e); r != nil && r.Item == ledger.ActOpen {
			return AfterRejection(r), e
		} else if !stands(r) {
			rejected = e
		}
		if waiting != nil && e.Record != nil && isAcceptedVersion(e.Record) {
			overtaken = true
		}
		if waiting == nil && e.Record != nil && e.Record.State == ledger.ActOpen {
			waiting = e
		}
	}

	words = lastDelivery(row, events)
	if words == "" && rejected != nil {
		words, about = AfterRejection(RejectionOf(rejected)), rejected
	}
	if row.ClosedBy == "reopened" {
		words += " It was reopened, so its next copy passes unchecked."
	}
	if overtaken {
		return words + " An older copy still waits for your decision.", waiting
	}
	if waiting != nil {
		return words + " A later copy waits for your decision.", waiting
	}
	return words, about
}

// lastDelivery returns "" if the consumer has rejected every delivery of a row.
func lastDelivery(row *ledger.Found, events []ledger.Event) string {
	all := deliveries(events, row.FirstSeenAt)
	for i, d := range slices.Backward(all) {
		switch on := plainTime(d.at); {
		case d.rejected:
		case i > 0 && d.content != all[0].content:
			return "A new version was delivered on " + on + "."
		case row.Rejection != nil:
			return "Delivered again, after " + row.Rejection.By.Actor + " had rejected it."
		case row.Forwarded == ledger.ForwardedCommitted:
			return "Delivered on " + on + "." + onlyObserved(row)
		case row.Origin.Ingress == ledger.IngressKafka:
			return "Accepted on " + on + ". " + Delivery(row.Forwarded)
		default:
			return "Accepted on " + on + "."
		}
	}
	return ""
}
