package explain

import (
	"context"
	"time"

	"dedupledger/client"
	"dedupledger/internal/core/docalias"
	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

// The answers as a clerk gives them.
var answerWords = map[string]string{client.AnswerCounts: "“Each one counts”", client.AnswerRepeats: "“They are repeats”"}

// AnsweredFeed returns the feed whose answer has decided the record, or "", and when it did.
func (p *Report) AnsweredFeed() (string, time.Time) {
	switch {
	case p.Sighting != nil && p.Sighting.Reason == ledger.ReasonFeedRepeats:
		return p.Sighting.Feed, p.Sighting.SeenAt
	case p.Sighting == nil && p.Row != nil && p.Row.ByAnswer:
		return p.Row.Feed, p.Row.FirstSeenAt
	}
	return "", time.Time{}
}

// Answered says who gave an answer, when and why.
func Answered(a *review.Answer) string {
	return a.Actor + " answered " + answerWords[a.Answer] + " on " + plainTime(a.At) + ": " + a.Reason
}

func byAnswer(feed, answer string) string {
	return "the answer for its feed " + feed + " was " + answerWords[answer]
}

// equalFile starts the summary of a file that equals an earlier one.
func equalFile(x *ledger.Sighting) string {
	on := " was accepted on " + plainTime(x.RowFirstSeenAt) + "."
	if x.OtherSender != "" {
		return "A file with the same content from another sender, " + review.SourceName(x.OtherSender) + "," + on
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
