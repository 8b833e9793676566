package api

import (
	"context"
	"net/http"
	"regexp"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/review"
	"dedupledger/internal/feature/actions"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
)

func (s *server) answerRoutes() {
	handle(s, &huma.Operation{
		OperationID: "answerFeed", Method: http.MethodPost, Path: "/v1/feeds/answer", Middlewares: s.readsRecords(s.work.requests),
		Summary: "Decide about the later equal or empty files of a feed",
		Description: "The answer applies at once. repeats also dismisses the feed's waiting copies, except other contents that equal another sender's file. " +
			"counts sends none of them: release an equal file, and redrive an empty one. The request is safe to repeat.",
	}, auth.RoleOperate, s.answerFeed, bodyFailures(http.StatusNotFound, http.StatusConflict, http.StatusGone, http.StatusGatewayTimeout)...)
	documentBody[client.AnswerRequest](s, "/v1/feeds/answer")

	handle(s, &huma.Operation{
		OperationID: "forgetAnswer", Method: http.MethodPost, Path: "/v1/feeds/forget", Summary: "Remove the answer for a feed",
		Description: "The feed's next equal or empty file gets a review item.",
	}, auth.RoleOperate, s.forgetAnswer, bodyFailures(http.StatusNotFound, http.StatusGatewayTimeout)...)
	documentBody[client.ForgetRequest](s, "/v1/feeds/forget")
}

var feedID = regexp.MustCompile(`^[0-9a-f]{16}$`)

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
	who := o.operator(clientOf(ctx), "place", "answer")
	place := o.optional("place", 300)
	answer, _ := o.text("answer")
	if answer != client.AnswerCounts && answer != client.AnswerRepeats {
		o.addError(client.CodeQueryMalformed, "answer", "must be counts or repeats", excerpt(answer))
	}
	if problem := o.problem(); problem != nil {
		return nil, problem
	}

	x, problem := s.answerable(ctx, place)
	if problem != nil {
		return nil, problem
	}
	done, err := s.storeAnswer(context.WithoutCancel(ctx), x, answer, who)
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	done.Warning = s.protect(ctx, who)
	return &output[client.AnswerResponse]{*done}, nil
}

// answerable returns the event of a file whose feed can get an answer.
func (s *server) answerable(ctx context.Context, place string) (*ledger.Sighting, *Problem) {
	at, problem := parsePlace(place, "body.place")
	if problem != nil {
		return nil, problem
	}

	defer records.EndTurn(ctx)
	report, err := s.inspector.Inspect(ctx, clientOf(ctx), at, ledger.Span{})
	switch {
	case err != nil:
		return nil, s.inspectProblem(ctx, err)
	case report.Sighting == nil && report.Row == nil:
		return nil, s.queryProblem(ctx, ledger.ErrNotFound)
	case report.Sighting == nil:
		return nil, newProblem(client.CodeActionConflict, "This record was delivered. Answer about a held copy, or forget the feed's answer.")
	case report.Today != nil && report.Today.Registration.Document.State:
		return nil, newProblem(client.CodeActionConflict, "This file has a declared type by now, which outranks an answer.")
	}

	if why := review.WhyNoAnswer(report.Sighting); why != "" {
		return nil, newProblem(client.CodeActionConflict, why)
	}
	return report.Sighting, nil
}

func (s *server) storeAnswer(ctx context.Context, x *ledger.Sighting, answer string, who actions.Operator) (*client.AnswerResponse, error) {
	a, err := s.answerFor(ctx, x.Feed)
	if err != nil {
		return nil, err
	}

	done := &client.AnswerResponse{Before: a.Answer}
	if done.Before != answer {
		a = review.Answer{
			Feed: x.Feed, Scope: ledger.Tenant(x.Scope) + ":" + x.Flow, Sender: x.Sender, Name: x.SourceName, Empty: review.IsEmptyFile(x),
			Answer: answer, Actor: who.Actor, Reason: who.Reason, At: time.Now(),
		}
	}
	if done.Before != answer && !who.DryRun {
		if err := s.cfg.Console.Feeds.Answer(ctx, &a, x.Scope); err != nil {
			return nil, err
		}
	}

	done.FeedAnswer = feedAnswerOf(&a)
	return done, s.settleWaiting(ctx, x, who, done)
}

// settleWaiting counts a feed's open items, and dismisses those that the answer calls repeats. Other contents than
// the chosen file's stay open if they equal only another sender's file: that may be a new order.
func (s *server) settleWaiting(ctx context.Context, chosen *ledger.Sighting, who actions.Operator, done *client.AnswerResponse) error {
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
			filter := review.Filter{Tenants: clientOf(ctx), Feed: chosen.Feed, Key: contents.Key}
			filter.Until = time.Now().Add(time.Hour) // PostgreSQL's clock may be ahead
			if err := s.dismissAll(ctx, &review.Dismissal{Filter: filter, Actor: who.Actor, Why: who.Reason}, done); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *server) dismissAll(ctx context.Context, d *review.Dismissal, done *client.AnswerResponse) error {
	for more := true; more; {
		some, err := s.cfg.Console.Reviews.Dismiss(ctx, d)
		if err != nil {
			return err
		}
		for range some.Count {
			s.countAction(ActDismiss, nil)
		}
		done.Dismissed += some.Count
		done.Waiting += some.Queued
		more = some.More
	}
	return nil
}

func (s *server) forgetAnswer(ctx context.Context, in *actionBody) (*output[client.AnswerResponse], error) {
	o := readObject(in.RawBody, "body")
	who := o.operator(clientOf(ctx), "feed")
	feed := o.feed(true)
	if problem := o.problem(); problem != nil {
		return nil, problem
	}

	a, err := s.answerFor(ctx, feed)
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	if a.Feed == "" {
		return nil, newProblem(client.CodeNotFound, "No feed of your tenants has an answer under this ID.")
	}

	done := client.AnswerResponse{FeedAnswer: feedAnswerOf(&a), Before: a.Answer}
	if !who.DryRun {
		a.Answer = review.NoAnswer
		a.Actor = who.Actor
		a.Reason = who.Reason
		if err := s.cfg.Console.Feeds.Answer(ctx, &a, ""); err != nil {
			return nil, s.queryProblem(ctx, err)
		}
	}
	done.Warning = s.protect(ctx, who)
	return &output[client.AnswerResponse]{done}, nil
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
	feed, decidedAt := report.AnsweredFeed()
	if feed == "" {
		return nil
	}

	a, err := s.answerFor(ctx, feed)
	if a.Feed != "" && a.At.Before(decidedAt) {
		out.Decision = explain.Answered(&a)
	}
	return err
}
