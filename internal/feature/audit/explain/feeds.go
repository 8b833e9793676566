package explain

import (
	"context"
	"time"

	"dedupledger/client"
	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

// Answered returns the answer that has decided the record, or "", and when it did.
func (p *Report) Answered() (string, time.Time) {
	switch {
	case p.Sighting != nil && p.Sighting.Reason == ledger.ReasonFeedRepeats:
		return client.AnswerRepeats, p.Sighting.SeenAt
	case p.Sighting == nil && p.Row != nil && p.Row.ByAnswer:
		return client.AnswerCounts, p.Row.FirstSeenAt
	}
	return "", time.Time{}
}

// Answered says who gave an answer, when and why.
func Answered(a *review.Answer) string {
	return a.Actor + " answered “" + a.Words() + "” on " + plainTime(a.At) + ": " + a.Reason
}

// byAnswer names no answer, because a record does not show whether it was a wide one.
func byAnswer(feed, answer string) string {
	if answer == client.AnswerCounts {
		return "an answer for its feed " + feed + " said to deliver such a copy"
	}
	return "an answer for its feed " + feed + " said to hold such a copy"
}

// equalFile starts the summary of a file that equals an earlier one.
func equalFile(x *ledger.RecordEvent) string {
	on := " was accepted on " + plainTime(x.RowFirstSeenAt) + "."
	if x.OtherSender != "" {
		return "A file with the same content from another sender, " + review.SourceName(x.OtherSender) + "," + on
	}
	if x.AfterPause {
		on += " Its loop had ended before this copy came, so this may be a new order."
	}
	return "A file with the same content" + on
}

// takeRecordedCopyKey gives a file the key under which it was delivered as a copy, or has repeated one.
// The registration has chosen that key, and the rules cannot tell it.
func (q *inspection) takeRecordedCopyKey() {
	isCopy := q.Row != nil && q.Row.ByAnswer || q.Sighting != nil && q.Sighting.Kind == docalias.CopyFile
	if isCopy && q.reg.CopyKey() != "" {
		q.reg.TakeCopyKey(q.key())
	}
}

// findCopy looks a record up by its address alone. An index finds it in any month.
func (in *Inspector) findCopy(ctx context.Context, q *inspection, place ledger.RecordAddress) error {
	asked := q.span
	q.span = ledger.Span{Since: time.Unix(0, 0)}
	err := in.findRecorded(ctx, q, place, nil)
	q.span = asked
	q.Searched = ledger.Span{}
	return err
}
