package explain

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"dedupledger/client"
	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/review"
	"dedupledger/internal/core/state"
	"dedupledger/internal/keys/diff"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// The sentences of this file are for a clerk, who knows invoices but neither Kafka nor the ledger.

// Fate says what became of a copy, or "" for a duplicate about which there is nothing to add.
func Fate(x *ledger.RecordEvent) string {
	switch outcome := x.Outcome(); {
	case x.Rejection != nil:
		return GivenBack(x.Rejection)
	case outcome == client.OutcomeCorrection:
		return "It needs no review. " + Delivery(x.Forwarded)
	case outcome == client.OutcomeDuplicate && x.Reason == ledger.ReasonFeedRepeats:
		return "It was not passed on, because " + byAnswer(x.Feed, client.AnswerRepeats) + "."
	case outcome == client.OutcomeDuplicate && x.Reason == ledger.ReasonRepeated:
		return "An earlier copy has the same content, so this one needs no decision."
	case outcome == client.OutcomeDuplicate && x.Verdict == ledger.Drift:
		return "An earlier copy with the same content went to review, and that decision covers this one."
	default:
		return map[string]string{
			client.OutcomeReview:     "It awaits a decision.",
			client.OutcomeDeadLetter: "It awaits a decision.",
			client.OutcomeQueued:     "It was decided, and is about to be sent.",
			client.OutcomeReleased:   "A reviewer released it, and it was passed on.",
			client.OutcomeDismissed:  "A reviewer dismissed it, so it was not passed on.",
			client.OutcomeDropped:    "It was not passed on: this flow holds changed copies without a review.",
			client.OutcomeRedriven:   "A reviewer had it checked again.",
			client.OutcomeLost:       "It needs no review. " + Delivery(ledger.ForwardedNever),
			client.OutcomeObserved:   "It was passed on, because this flow is only observed.",
			client.OutcomeDelivered:  "Another copy with the same content was passed on, so this one needs no decision.",
		}[outcome]
	}
}

// onlyObserved says, after a space, that a first copy was accepted in observe mode. It returns "" for any other.
func onlyObserved(row *ledger.Found) string {
	if row.Scope != ledger.ObservedScope(row.Scope) {
		return ""
	}
	return " It was only observed, so a receiver that started to read later has not processed it."
}

// heldByObserved says the same of the first copy that holds a duplicate back.
func heldByObserved(x *ledger.RecordEvent) string {
	if x.Scope != ledger.ObservedScope(x.Scope) || x.Verdict == ledger.Invalid || !x.DeliveredAt().IsZero() {
		return ""
	}
	return " The first copy was only observed, so check that the receiver has it."
}

// Came says, after a space, where a copy came from. It returns "" if the message's scope says it all.
func Came(scope, flow, name string) (words string) {
	if flow != "" && !strings.HasSuffix(scope, ":"+flow) {
		words = " Channel: " + flow + "."
	}
	if name != "" {
		words += " It came as “" + review.SourceName(name) + "”."
	}
	return words
}

// Delivery says whether an accepted copy has reached the clean topic.
func Delivery(f ledger.Forwarded) string {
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

// Rejection says why a dead letter could not be checked.
func Rejection(reason string) string {
	return "It could not be checked. " + review.Advise(reason).Summary + "."
}

// Summary explains the recorded verdict, or returns "" if there is none.
func (p *Report) Summary() string {
	x := p.Sighting
	switch {
	case x == nil && p.Row == nil:
		return ""
	case x == nil && p.Row.Rejection != nil:
		return "It was accepted on " + plainTime(p.Row.FirstSeenAt) + ". " + GivenBack(p.Row.Rejection)
	case x == nil && p.Row.ByAnswer:
		return "It is empty or equals an earlier file, but " + byAnswer(p.Row.Feed, client.AnswerCounts) + ". It was accepted on " + plainTime(p.Row.FirstSeenAt) + "."
	case x == nil && p.Row.Origin.Ingress == ledger.IngressKafka:
		return "It repeats no known message, so it was accepted on " + plainTime(p.Row.FirstSeenAt) + ". " + Delivery(p.Row.Forwarded) + onlyObserved(p.Row)
	case x == nil:
		return "It repeats no known message, so it was accepted on " + plainTime(p.Row.FirstSeenAt) + "."
	case review.IsEmptyFile(x):
		return "The file is empty. " + Fate(x)
	case x.Origin.Client == ledger.RejectedImport:
		return "Another system received this document, and it was imported. " + Fate(x)
	case docalias.IsFile(x.Key) && x.Reason == ledger.ReasonOtherDocument:
		return strings.TrimSpace("A file with the same transport ID, but other content, was accepted on " + plainTime(x.RowFirstSeenAt) + ". " + Fate(x))
	case docalias.IsFile(x.Key) && (x.Verdict == ledger.Seen || x.Reason == ledger.ReasonEqualFile):
		return strings.TrimSpace(equalFile(x) + " " + Fate(x))
	case x.Reason == ledger.ReasonOtherDocument:
		return strings.TrimSpace("This is no resend: it has its own document number, but the control number or transport ID of a document that was accepted on " +
			plainTime(x.RowFirstSeenAt) + ". " + Fate(x))
	case RepeatsRejected(x):
		return "This copy repeats a version that the receiver has rejected. " + Fate(x)
	case ledger.IsCorrection(x.Verdict, x.Reason):
		return "This is a new version of a document that was accepted on " + plainTime(x.RowFirstSeenAt) + ". " + Fate(x)
	case x.Verdict == ledger.Invalid:
		return "It could not be checked. " + review.Summary(x) + ". " + Fate(x)
	}
	difference := "This copy has the same content."
	identifier, contents := "number", "file"
	if review.HasProducersKey(x) {
		identifier, contents = "key", "payload"
	}
	if x.Verdict == ledger.Drift {
		difference = cmp.Or(map[string]string{
			ledger.ReasonNotComparable:  "This copy's " + contents + " differs. The rules have changed since, so its content could not be compared.",
			ledger.ReasonReverted:       "A change was passed on later, and this copy takes it back.",
			ledger.ReasonLate:           "A newer version was passed on before this change.",
			ledger.ReasonAfterWindow:    "This copy was written a whole window later, so it may be a new message.",
			ledger.ReasonOtherFlow:      "This copy came over another flow, which may lead to another receiver.",
			ledger.ReasonOtherYear:      "This copy is dated in another year.",
			ledger.ReasonSameInvoice:    "This copy has another format or sender.",
			ledger.ReasonOtherRecipient: "This copy names another recipient.",
			ledger.ReasonRepeated:       "This copy repeats an earlier one.",
			ledger.ReasonSameBody:       "Only this copy's envelope or batch number differs.",
		}[x.Reason], "This copy's "+contents+" differs.")
	}
	return strings.TrimSpace("A message with the same "+identifier+" was accepted on "+plainTime(x.RowFirstSeenAt)+". "+difference+" "+Fate(x)) + heldByObserved(x)
}

// NextStep is what a reviewer should do with an open item. Settled, if set, says why that is to dismiss it.
type NextStep struct {
	Settled, Advice string
}

// ByReason advises from the reason code alone.
func ByReason(x *ledger.RecordEvent) NextStep {
	if docalias.IsFile(x.Key) && x.Reason == ledger.ReasonOtherDocument {
		return NextStep{Advice: "Compare the two files. If the earlier one is an upload that had stalled, have the receiver discard it, and then release this one. " +
			"If this is another file, release it, or the receiver never gets it."}
	}
	if x.OtherSender != "" {
		return NextStep{Advice: "The receiver has this content only from another sender, so this is no resend. Release it, unless the two are one partner or the file holds no business."}
	}
	advice := strings.ReplaceAll(review.AdviseOn(x).Action, " these", " this one") // the advice is for a group
	if x.Reason == topics.CodeFileTooLarge {
		advice = review.Summary(x) + ". " + advice // a new limit must exceed this size
	}
	return NextStep{Advice: advice}
}

// ByChanges fits the general advice for a changed copy to what its comparison shows.
func ByChanges(advice string, x *ledger.RecordEvent, d *diff.Result) string {
	facts, general := strings.CutSuffix(advice, review.WhenChanged(x))
	switch {
	case !general || d.Bank != client.BankUnchanged:
		return advice
	case d.SameFields() && review.HasProducersKey(x):
		return facts + "The payload's fields are unchanged. Dismiss it, unless the receiver rejected the earlier copy."
	case d.SameFields():
		return facts + "The document's fields are unchanged. Dismiss it, unless the receiver rejected the earlier copy, or the partner meant to send the same thing twice."
	case review.DocumentNumbers(review.DocumentKey(x)) != nil && !review.IsChangedPaymentFile(x):
		return facts + "Release a correction. If the receiver needs none of these changes, dismiss this copy."
	}
	return advice
}

// ByDelivery advises from what a release would find.
func ByDelivery(x *ledger.RecordEvent, held *state.Held) NextStep {
	on := plainTime(held.DeliveredAt)
	if held.How == "later" && x.Reason == ledger.ReasonLate {
		return ByReason(x)
	}
	mayDiffer := slices.Contains([]string{"unknown", "document", "later"}, held.How)
	if mayDiffer && review.IsChangedPaymentFile(x) {
		return NextStep{Advice: "A file with the same ID was delivered on " + on + ". " + review.ChangedPayments}
	}
	if held.ChangeBack {
		return NextStep{Advice: "The same content was delivered on " + on + ", but another version has followed. " + review.Advise(ledger.ReasonReverted).Action}
	}
	switch held.How {
	case "":
		if x.Reason == ledger.ReasonNotComparable {
			return NextStep{Advice: "The receiver does not have this content. " + review.WhenChanged(x)}
		}
		return ByReason(x)
	case "original", "correction", "observed", "release":
		return NextStep{Settled: "A mere resend: the same content was delivered on " + on + ".", Advice: "Dismiss it. The receiver has this content already."}
	case "unknown":
		return NextStep{Advice: "Ask the receiver what it got on " + on + ". That copy is no longer stored, so the two cannot be compared here. Release this one only if the content differs."}
	case "document":
		return NextStep{Advice: "A document with the same number was delivered on " + on + ", and may have the same content. Release this one only if it corrects that document."}
	case "envelope":
		return NextStep{Advice: "The same document was delivered on " + on + ", and only its envelope or segment count differs. Dismiss it, unless the receiver rejected that copy."}
	case "batch":
		return NextStep{Advice: "This file holds several documents, and a release would also deliver those that the receiver has. " +
			"Ask the partner to send each new or corrected one by itself, and dismiss this file once they have arrived."}
	case "current":
		return NextStep{Advice: "The receiver got this version on " + on + ", and has rejected the change that followed. If the partner has taken that change back, dismiss both."}
	case "reopened":
		return NextStep{Advice: "The partner's next resend will pass, because the key was reopened on " + on + ". Dismiss this copy once that has arrived."}
	}
	return NextStep{Advice: "Ask the partner which version counts. The receiver has another version, which the partner last sent on " + on + ", later than this copy. Releasing this copy would replace that version."}
}

// ByBatch adds to the advice for a batch that was written to raw, although its flow is split.
// intake is the topic that splits it.
func ByBatch(step NextStep, x *ledger.RecordEvent, intake string) NextStep {
	step.Advice = "This file is a batch that was written straight to the raw topic, so all its documents are held together. " + step.Advice +
		" Have an administrator make the gateway write to " + intake + ", where batches are split."
	if !docalias.IsBatch(x.RowKey) && step.Settled == "" { // the parts of a batch that passed whole would pass again
		step.Advice += " If no earlier batch with one of its documents was written to raw, this file can be sent there too: its new documents are then delivered, and you can dismiss it."
	}
	return step
}

// ByLoss advises on a duplicate whose payload Kafka has deleted. resend is the address of an equal copy, or "".
func ByLoss(x *ledger.RecordEvent, resend string) NextStep {
	if resend != "" {
		return NextStep{Advice: "Its file is no longer stored, but the same content came again as " + resend + ". A release sends that copy instead. " + ByReason(x).Advice}
	}
	return NextStep{Advice: "Ask the partner to send it again, because its file is no longer stored. Keep this item open, and release it once the resend has arrived."}
}

// ByRepair advises on a dead letter whose repaired resend has the given row.
func ByRepair(row *ledger.Found) NextStep {
	return NextStep{Settled: "A repaired resend was delivered on " + plainTime(row.FirstSeenAt) + ", as " + cmp.Or(row.AliasOf, row.Key) + ".", Advice: "Dismiss it. If the file was cut off, first make sure that all of its documents have come again."}
}

// Decision says who closed a review item, when and why.
func Decision(a *ledger.AuditEvent) string {
	verb := cmp.Or(map[string]string{"release": "Released", "dismiss": "Dismissed", "redrive": "Sent for a new check"}[a.Kind], "Closed")
	return verb + " by " + a.Actor + " on " + plainTime(a.At) + ": " + a.Reason
}

func plainTime(t time.Time) string { return t.UTC().Format("2006-01-02 at 15:04 UTC") }
