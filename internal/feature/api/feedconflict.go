package api

import (
	"context"
	"fmt"
	"slices"
	"time"

	"dedupledger/client"
	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

func (o *object) expectAnswer() string {
	text, given := o.text("expectAnswer")
	if given && !slices.Contains([]string{client.AnswerCounts, client.AnswerRepeats, review.NoAnswer}, text) {
		o.addError(client.CodeQueryMalformed, "expectAnswer", "must be counts, repeats or none", excerpt(text))
	}
	return text
}

// refuseSecondAnswer returns a *Problem if a contradicts an answer that its author has not seen, or
// one that has already closed the file's item. before is in force for the same question.
func (s *server) refuseSecondAnswer(ctx context.Context, file *review.Subject, item *ledger.RecordEvent, a, before *review.Answer) error {
	if before.Answer == a.Answer {
		return nil
	}
	if before.Answer != "" && a.Replaces != "" && a.Replaces != before.Answer {
		return alreadyAnswered(before)
	}
	if item == nil || item.State != ledger.ActDismissed && item.State != ledger.ActReleased {
		return nil
	}

	for _, thisContent := range []bool{true, false} {
		given, err := s.answerTo(ctx, new(file.Question(thisContent)))
		if err != nil {
			return err
		}
		closes := (given.Answer == client.AnswerRepeats) == (item.State == ledger.ActDismissed)
		if given.At.After(item.SeenAt) && given.Answer != a.Answer && closes {
			return alreadyAnswered(&given)
		}
	}
	return nil
}

func alreadyAnswered(a *review.Answer) *Problem {
	const detail = "Nothing was changed: %s has answered %q at %s: %s. To change that, first forget that answer (on the page Feeds, or with dedup feeds forget %s)."
	return newProblem(client.CodeActionStale, fmt.Sprintf(detail, a.Actor, a.Words(), a.At.UTC().Format(time.RFC3339), a.Reason, a.Feed))
}
