package api

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/review"
	"dedupledger/internal/feature/actions"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/internal/keys/anyfile"
	"dedupledger/ledger"
)

func (s *server) answerRoutes() {
	handle(s, &huma.Operation{
		OperationID: "answerFeed", Method: http.MethodPost, Path: "/v1/feeds/answer", Middlewares: s.readsRecords(s.work.requests),
		Summary: "Decide about the later copies of a file, or about all equal or empty files of its feed",
		Description: "The answer applies at once. repeats also dismisses the feed's waiting copies, except other contents that equal another sender's file. " +
			"With thisContent it dismisses only copies of this file, and never the first after a pause of more than six hours. " +
			"That one may be a new order, so the same answer about it is refused: release or dismiss it. " +
			"counts sends none of them: release an equal file, and redrive an empty one. The request is safe to repeat.",
	}, auth.RoleOperate, s.answerFeed, bodyFailures(http.StatusNotFound, http.StatusConflict, http.StatusGone, http.StatusGatewayTimeout)...)
	documentBody[client.AnswerRequest](s, "/v1/feeds/answer")

	handle(s, &huma.Operation{
		OperationID: "forgetAnswer", Method: http.MethodPost, Path: "/v1/feeds/forget", Summary: "Remove the answers for a feed, or one of them",
		Description: "The feed's next equal or empty file gets a review item.",
	}, auth.RoleOperate, s.forgetAnswer, bodyFailures(http.StatusNotFound, http.StatusConflict, http.StatusGatewayTimeout)...)
	documentBody[client.ForgetRequest](s, "/v1/feeds/forget")
}

// onlyWide is the value of ForgetRequest.Only that names the wide answer.
const onlyWide = "wide"

const alreadyHeld = "This content has that answer already. Its loop had ended, so this copy may be a new order. " +
	"Release it (dedup release %[1]s), or dismiss it if the partner confirms that it is the old one (dedup dismiss %[1]s)."

var (
	feedID    = regexp.MustCompile(`^[0-9a-f]{16}$`)
	oneAnswer = regexp.MustCompile(`^(` + onlyWide + `|[0-9a-f]{64})$`)
)

// feed reads the ID of a feed.
func (o *object) feed(required bool) string {
	id, given := o.text("feed")
	if (given || required) && !feedID.MatchString(id) && !o.hasError("feed") {
		o.addError(client.CodeQueryMalformed, "feed", "must be the ID of a feed, which has 16 hex digits", excerpt(id))
	}
	return id
}

func (s *server) answerFeed(ctx context.Context, in *actionBody) (*output[client.AnswerResponse], error) {
	o := readObject(in.RawBody, "body")
	who := o.operator(clientOf(ctx), "place", "answer", "thisContent", "expectAnswer", "unchangedSince")
	view := o.view(who)
	place := o.optional("place", 300)
	thisContent := o.boolean("thisContent")
	answer, _ := o.text("answer")
	if answer != client.AnswerCounts && answer != client.AnswerRepeats {
		o.addError(client.CodeQueryMalformed, "answer", "must be counts or repeats", excerpt(answer))
	}
	expected := o.expectAnswer()
	if problem := o.problem(); problem != nil {
		return nil, problem
	}

	file, item, problem := s.answerable(ctx, place, thisContent)
	if problem != nil {
		return nil, problem
	}

	a := file.Question(thisContent)
	a.Answer = answer
	a.Replaces = expected
	done, err := s.storeAnswer(context.WithoutCancel(ctx), file, item, &a, who, view)
	if errors.Is(err, review.ErrAnswered) { // the second try reads that answer, and names it
		done, err = s.storeAnswer(context.WithoutCancel(ctx), file, item, &a, who, view)
	}
	if problem, is := errors.AsType[*Problem](err); is {
		return nil, problem
	}
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	if file.AfterPause && thisContent && answer == client.AnswerRepeats && done.Dismissed == 0 { // else it was interrupted
		return nil, newProblem(client.CodeActionConflict, fmt.Sprintf(alreadyHeld, place))
	}

	done.Warning = s.protect(ctx, who)
	if a.Contents == "" {
		done.Covers = s.coverageOf(ctx, place, file)
	}
	return &output[client.AnswerResponse]{*done}, nil
}

// answerable returns the file at a place, and its event if it has one, if it can get an answer.
func (s *server) answerable(ctx context.Context, place string, thisContent bool) (*review.Subject, *ledger.RecordEvent, *Problem) {
	at, problem := parsePlace(place, "body.place")
	if problem != nil {
		return nil, nil, problem
	}

	defer records.EndTurn(ctx)
	report, err := s.inspector.Inspect(ctx, clientOf(ctx), at, ledger.Span{})
	switch {
	case err != nil:
		return nil, nil, s.inspectProblem(ctx, err)
	case report.Sighting == nil && report.Row == nil:
		return nil, nil, s.queryProblem(ctx, ledger.ErrNotFound)
	case report.Sighting == nil && (!thisContent || !report.Row.ByAnswer):
		return nil, nil, newProblem(client.CodeActionConflict, "This record was delivered. Answer about a held copy, or forget the feed's answer.")
	case report.Today != nil && report.Today.Registration.Document.State:
		return nil, nil, newProblem(client.CodeActionConflict, "This file has a declared type by now, which outranks an answer.")
	case report.Sighting == nil:
		return subjectOf(report), report.Sighting, nil
	}

	if why := review.WhyNoAnswer(report.Sighting); why != "" {
		return nil, nil, newProblem(client.CodeActionConflict, why)
	}
	return subjectOf(report), report.Sighting, nil
}

// subjectOf describes a record that has an event or a row.
func subjectOf(report *explain.Report) *review.Subject {
	if report.Sighting != nil {
		return new(review.HeldSubject(report.Sighting))
	}

	file := review.DeliveredSubject(report.Row)
	if empty := anyfile.EmptySum(); file.Contents == hex.EncodeToString(empty[:]) {
		file.Contents = ""
	}
	return &file
}

// storeAnswer stores an answer unless it is in force already, and deals with the files that wait.
func (s *server) storeAnswer(ctx context.Context, file *review.Subject, item *ledger.RecordEvent, a *review.Answer, who actions.Operator, view *review.View) (*client.AnswerResponse, error) {
	before, err := s.answerTo(ctx, a)
	if err != nil {
		return nil, err
	}
	if err := s.refuseChangedFeed(ctx, view, file, a); err != nil {
		return nil, err
	}
	if err := s.refuseSecondAnswer(ctx, file, item, a, &before); err != nil {
		return nil, err
	}

	a.Replaces = cmp.Or(before.Answer, review.NoAnswer)
	a.Actor = who.Actor
	a.Reason = who.Reason
	a.At = time.Now()
	if before.Answer == a.Answer {
		a = &before
	} else if !who.DryRun {
		if err := s.cfg.Console.Feeds.Answer(ctx, a, file.LedgerScope); err != nil {
			return nil, err
		}
	}

	done := &client.AnswerResponse{FeedAnswer: feedAnswerOf(a), Before: before.Answer}
	if a.Contents != "" {
		return done, s.settleCopies(ctx, file, who, done)
	}
	return done, s.settleWaiting(ctx, file, who, done)
}

// settleCopies counts a feed's open items, and dismisses those that an answer for one content holds.
func (s *server) settleCopies(ctx context.Context, chosen *review.Subject, who actions.Operator, done *client.AnswerResponse) error {
	all, err := s.cfg.Console.Feeds.WaitingContents(ctx, chosen.Feed)
	if err != nil {
		return err
	}
	copies, err := s.cfg.Console.Feeds.Copies(ctx, chosen.Feed, chosen.Contents)
	if err != nil {
		return err
	}

	var held []string
	switch {
	case done.Answer != client.AnswerRepeats:
	case done.Before == done.Answer: // it completes a request that was interrupted
		held = review.LoopCopies(review.CopiesUntil(copies, time.Time(done.At)))
	default:
		held = review.LoopCopies(copies)
	}
	if who.DryRun {
		done.Dismissed = int64(len(held))
		held = nil
	}
	for origins := range slices.Chunk(held, review.MaxDismissed) {
		d := dismissalIn(ctx, chosen.Feed, who)
		d.Origins = origins
		if _, err := s.dismissAll(ctx, d, done); err != nil {
			return err
		}
	}

	for _, contents := range all {
		done.Waiting += contents.Items
	}
	waiting := slices.DeleteFunc(copies, func(c review.Copy) bool { return c.Origin == "" })
	done.Waiting = max(0, done.Waiting-done.Dismissed)
	done.WaitingCopies = int64(len(waiting)) - done.Dismissed
	return nil
}

// settleWaiting counts a feed's open items, and dismisses those that a wide answer calls repeats. Other contents than
// the chosen file's stay open if they equal only another sender's file: that may be a new order.
func (s *server) settleWaiting(ctx context.Context, chosen *review.Subject, who actions.Operator, done *client.AnswerResponse) error {
	waiting, err := s.cfg.Console.Feeds.WaitingContents(ctx, chosen.Feed)
	if err != nil {
		return err
	}

	for _, contents := range waiting {
		switch {
		case done.Answer != client.AnswerRepeats, contents.Doubtful && contents.Key != chosen.Key:
			done.Waiting += contents.Items
		case who.DryRun:
			done.Dismissed += contents.Items
		default:
			d := dismissalIn(ctx, chosen.Feed, who)
			d.Filter.Key = contents.Key
			queued, err := s.dismissAll(ctx, d, done)
			if err != nil {
				return err
			}
			done.Waiting += queued
		}
	}
	return nil
}

func dismissalIn(ctx context.Context, feed string, who actions.Operator) *review.Dismissal {
	filter := review.Filter{
		Tenants: clientOf(ctx), Feed: feed,
		Until: time.Now().Add(time.Hour), // PostgreSQL's clock may be ahead
	}
	return &review.Dismissal{Filter: filter, Actor: who.Actor, Why: who.Reason}
}

// dismissAll returns how many items stay open because they are being sent.
func (s *server) dismissAll(ctx context.Context, d *review.Dismissal, done *client.AnswerResponse) (queued int64, err error) {
	for {
		some, err := s.cfg.Console.Reviews.Dismiss(ctx, d)
		if err != nil {
			return 0, err
		}
		for range some.Count {
			s.countAction(ActDismiss, nil)
		}
		done.Dismissed += some.Count
		if !some.More {
			return some.Queued, nil
		}
	}
}

func (s *server) forgetAnswer(ctx context.Context, in *actionBody) (*output[client.AnswerResponse], error) {
	o := readObject(in.RawBody, "body")
	who := o.operator(clientOf(ctx), "feed", "only", "unchangedSince")
	view := o.view(who)
	feed := o.feed(true)
	only, isOne := o.text("only")
	if isOne && !oneAnswer.MatchString(only) && !o.hasError("only") {
		o.addError(client.CodeQueryMalformed, "only", "must be wide, or the contents of an answer, which have 64 hex digits", excerpt(only))
	}
	if problem := o.problem(); problem != nil {
		return nil, problem
	}

	chosen := func(a *review.Answer) bool { return !isOne || only == cmp.Or(a.Contents, onlyWide) }
	err := s.refuseChangedAnswers(ctx, view, feed, chosen)
	if problem, is := errors.AsType[*Problem](err); is {
		return nil, problem
	}
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}

	answers, err := s.answersOf(ctx, feed, false)
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	answers = slices.DeleteFunc(answers, func(a review.Answer) bool { return !chosen(&a) })
	if len(answers) == 0 {
		return nil, newProblem(client.CodeNotFound, "No feed of your tenants has such an answer under this ID.")
	}

	if !who.DryRun {
		if err := s.forget(context.WithoutCancel(ctx), answers, who); err != nil {
			return nil, s.queryProblem(ctx, err)
		}
	}

	done := client.AnswerResponse{FeedAnswer: feedAnswerOf(&answers[0]), Before: answers[0].Answer, Warning: s.protect(ctx, who)}
	if others := convertAll(answers[1:], feedAnswerOf); len(others) > 0 {
		done.AlsoForgotten = &others
	}
	return &output[client.AnswerResponse]{done}, nil
}

// forget takes answers back in their order. The wide one is first, so it never decides in place of another.
func (s *server) forget(ctx context.Context, answers []review.Answer, who actions.Operator) error {
	for _, a := range answers {
		a.Answer = review.NoAnswer
		a.Actor = who.Actor
		a.Reason = who.Reason
		if err := s.cfg.Console.Feeds.Answer(ctx, &a, ""); err != nil {
			return err
		}
	}
	return nil
}

// protect waits for a decision's receipt, and returns a warning if there is none yet.
func (s *server) protect(ctx context.Context, who actions.Operator) string {
	if who.DryRun || s.cfg.Protect == nil {
		return ""
	}
	return s.cfg.Protect(ctx)
}

// nameAnswer says who gave the answer that has decided a record, if that answer is still in force.
func (s *server) nameAnswer(ctx context.Context, report *explain.Report, out *client.RecordExplanation) error {
	answer, decidedAt := report.Answered()
	if answer == "" {
		return nil
	}

	file := subjectOf(report)
	for _, thisContent := range []bool{true, false} {
		a, err := s.answerTo(ctx, new(file.Question(thisContent)))
		if err != nil {
			return err
		}
		if a.Answer == answer && a.At.Before(decidedAt) {
			out.Decision = explain.Answered(&a)
			out.Words = append(out.Words, out.Decision)
			return nil
		}
	}
	return nil
}
