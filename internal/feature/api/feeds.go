package api

import (
	"cmp"
	"context"
	"encoding/hex"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

// Feeds is the ledger's side of feeds and their answers. cold.FeedStore documents the methods.
type Feeds interface {
	Waiting(context.Context, *review.ItemsQuery) (*review.WaitingFeeds, error)
	WaitingContents(ctx context.Context, feed string) ([]review.Contents, error)
	Files(ctx context.Context, tenants ledger.Tenants, feed string) (*review.FeedFiles, error)
	Answers(context.Context, *review.AnswersQuery) (*review.Answers, error)
	Answer(ctx context.Context, a *review.Answer, ledgerScope string) error
}

type waitingFeedsInput struct {
	ReviewInput
	PageInput
}

type answersInput struct {
	TenantInput
	Flow string `query:"flow" maxLength:"40" doc:"only this flow, without its tenant"`
	PageInput
}

type feedInput struct {
	Feed string `query:"feed" required:"true" pattern:"^[0-9a-f]{16}$" example:"5d41402abc4b2a76" doc:"the feed's ID"`
}

func (s *server) feedRoutes() {
	handle(s, &huma.Operation{
		OperationID: "waitingFeeds", Method: http.MethodGet, Path: "/v1/review/feeds", Summary: "List each feed with equal or empty files as its newest item",
	}, auth.RoleRead, s.waitingFeeds, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
	handle(s, &huma.Operation{
		OperationID: "feedAnswers", Method: http.MethodGet, Path: "/v1/feeds", Summary: "List the answers for feeds",
	}, auth.RoleRead, s.feedAnswers, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
	handle(s, &huma.Operation{
		OperationID: "feed", Method: http.MethodGet, Path: "/v1/feeds/files", Summary: "Get a feed's answer and recent files",
	}, auth.RoleRead, s.feed, http.StatusNotFound, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
	s.answerRoutes()
}

func (s *server) waitingFeeds(ctx context.Context, in *waitingFeedsInput) (*output[client.ReviewPage], error) {
	f, problem := s.reviewFilter(&in.ReviewInput, clientOf(ctx))
	if problem != nil {
		return nil, problem
	}
	feeds, err := s.cfg.Console.Feeds.Waiting(ctx, &review.ItemsQuery{Filter: f, Page: in.page()})
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}

	page, err := s.itemsPage(ctx, &feeds.Sightings)
	if err != nil {
		return nil, err
	}
	for i := range page.Body.Items {
		item := &page.Body.Items[i]
		item.Copies = feeds.Copies[item.Feed]
	}
	return page, nil
}

func (s *server) feedAnswers(ctx context.Context, in *answersInput) (*output[client.FeedAnswerPage], error) {
	tenants, problem := in.tenants(clientOf(ctx))
	if problem != nil {
		return nil, problem
	}
	page, err := s.cfg.Console.Feeds.Answers(ctx, &review.AnswersQuery{Tenants: tenants, Flow: in.Flow, Page: in.page()})
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	return &output[client.FeedAnswerPage]{client.FeedAnswerPage{Items: convertAll(page.Items, feedAnswerOf), Next: next(page.Next)}}, nil
}

func feedAnswerOf(a *review.Answer) client.FeedAnswer {
	return client.FeedAnswer{
		Feed: a.Feed, Scope: a.Scope, Sender: review.SourceName(a.Sender), Name: review.SourceName(a.Name), Empty: a.Empty,
		Answer: a.Answer, Actor: a.Actor, Reason: a.Reason, At: client.Time(a.At), Decided: a.Decided,
	}
}

// answerFor returns the answer in force for a feed of the caller's, or the zero value.
func (s *server) answerFor(ctx context.Context, feed string) (review.Answer, error) {
	page, err := s.cfg.Console.Feeds.Answers(ctx, &review.AnswersQuery{Tenants: clientOf(ctx), Feed: feed})
	if err != nil || len(page.Items) == 0 {
		return review.Answer{}, err
	}
	return page.Items[0], nil
}

func (s *server) feed(ctx context.Context, in *feedInput) (*output[client.Feed], error) {
	answer, err := s.answerFor(ctx, in.Feed)
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	recent, err := s.cfg.Console.Feeds.Files(ctx, clientOf(ctx), in.Feed)
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}

	files := convertAll(recent.Others, heldFileOf)
	files = append(files, convertAll(recent.Delivered, deliveredFileOf)...)
	slices.SortStableFunc(files, func(a, b client.FeedFile) int { return time.Time(b.At).Compare(time.Time(a.At)) })

	out := &output[client.Feed]{client.Feed{Files: files}}
	if answer.Feed != "" {
		out.Body.Answer = new(feedAnswerOf(&answer))
	} else if len(files) == 0 {
		return nil, s.queryProblem(ctx, ledger.ErrNotFound)
	}
	return out, nil
}

func deliveredFileOf(row *ledger.Found) client.FeedFile {
	contents := cmp.Or(row.CanonicalSHA256, row.PayloadSHA256)
	return client.FeedFile{
		At: client.Time(cmp.Or(row.RecordTime, row.FirstSeenAt)), Name: review.SourceName(row.SourceName),
		Place: placeOf(&row.Origin, row.Topic, row.NameReused), Contents: hex.EncodeToString(contents[:]),
		Outcome: "delivered", ByAnswer: row.ByAnswer,
	}
}

func heldFileOf(x *ledger.Sighting) client.FeedFile {
	file := client.FeedFile{
		At: client.Time(cmp.Or(x.RecordTime, x.SeenAt)), Name: review.SourceName(x.SourceName),
		Place: placeOf(&x.Origin, x.Topic, x.NameReused), Contents: review.ContentsOf(x),
		Outcome: "held", ByAnswer: x.Reason == ledger.ReasonFeedRepeats,
	}
	switch {
	case !x.DeliveredAt().IsZero():
		file.Outcome = "delivered"
	case x.State == ledger.ActOpen:
		file.Outcome = "waiting"
	case x.State == ledger.ActDismissed:
		file.Outcome = "dismissed"
	}
	return file
}
