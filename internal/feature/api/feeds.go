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
	Copies(ctx context.Context, feed, contents string) ([]review.Copy, error)
	Held(context.Context, *review.HeldQuery) (*ledger.RecordEvents, error)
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
	Show string `query:"show" enum:"wide,all,forgotten" default:"wide" doc:"all: also the answers for one content. forgotten: those that no longer apply"`
	PageInput
}

type heldFilesInput struct {
	FeedInput
	PageInput
}

// FeedInput selects a feed.
type FeedInput struct {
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
		OperationID: "feed", Method: http.MethodGet, Path: "/v1/feeds/files", Summary: "Get a feed's answers and recent files",
	}, auth.RoleRead, s.feed, http.StatusNotFound, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
	handle(s, &huma.Operation{
		OperationID: "heldFiles", Method: http.MethodGet, Path: "/v1/feeds/held", Summary: "List the files of a feed that were held or dismissed",
		Description: "Newest first, also after the answer was forgotten. POST /v1/release delivers them.",
	}, auth.RoleRead, s.heldFiles, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
	s.previewRoute()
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

	page := s.itemsPage(&feeds.RecordEvents)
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
	q := &review.AnswersQuery{Tenants: tenants, Flow: in.Flow, WideOnly: in.Show == "wide", Forgotten: in.Show == "forgotten", Page: in.page()}
	page, err := s.cfg.Console.Feeds.Answers(ctx, q)
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	return &output[client.FeedAnswerPage]{client.FeedAnswerPage{Items: convertAll(page.Items, feedAnswerOf), Next: next(page.Next)}}, nil
}

func feedAnswerOf(a *review.Answer) client.FeedAnswer {
	return client.FeedAnswer{
		Contents: a.Contents, Forgotten: a.Forgotten, LastDecidedAt: (*client.Time)(a.LastDecided),
		Feed: a.Feed, Scope: a.Scope, Sender: review.SourceName(a.Sender), Name: review.SourceName(a.Name), Empty: a.Empty,
		Answer: a.Answer, Actor: a.Actor, Reason: a.Reason, At: client.Time(a.At), Decided: a.Decided, Settled: a.Settled,
	}
}

// answersOf returns the answers in force for a feed of the caller's, or the forgotten ones. The wide one is first.
func (s *server) answersOf(ctx context.Context, feed string, forgotten bool) (all []review.Answer, err error) {
	q := &review.AnswersQuery{Tenants: clientOf(ctx), Feed: feed, Forgotten: forgotten, Limit: ledger.MaxPage}
	for {
		page, err := s.cfg.Console.Feeds.Answers(ctx, q)
		if err != nil {
			return nil, err
		}
		all = append(all, page.Items...)
		if page.Next == "" {
			return all, nil
		}
		q.Cursor = page.Next
	}
}

// answerTo returns the answer in force for a question's feed and contents, or the zero value.
func (s *server) answerTo(ctx context.Context, question *review.Answer) (review.Answer, error) {
	page, err := s.cfg.Console.Feeds.Answers(ctx, &review.AnswersQuery{Tenants: clientOf(ctx), Feed: question.Feed, Key: question.Key()})
	if err != nil || len(page.Items) == 0 {
		return review.Answer{}, err
	}
	return page.Items[0], nil
}

func (s *server) heldFiles(ctx context.Context, in *heldFilesInput) (*output[client.ReviewPage], error) {
	held, err := s.cfg.Console.Feeds.Held(ctx, &review.HeldQuery{Tenants: clientOf(ctx), Feed: in.Feed, Page: in.page()})
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	return s.itemsPage(held), nil
}

func (s *server) feed(ctx context.Context, in *FeedInput) (*output[client.Feed], error) {
	answers, err := s.answersOf(ctx, in.Feed, false)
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

	if len(files)+len(answers) == 0 {
		return nil, s.queryProblem(ctx, ledger.ErrNotFound)
	}

	feed := client.Feed{Files: files, More: recent.More}
	if len(answers) > 0 && answers[0].Contents == "" {
		feed.Answer = new(feedAnswerOf(&answers[0]))
		answers = answers[1:]
	}
	feed.ContentAnswers = convertAll(answers, feedAnswerOf)
	return &output[client.Feed]{feed}, nil
}

func deliveredFileOf(row *ledger.Found) client.FeedFile {
	contents := cmp.Or(row.CanonicalSHA256, row.PayloadSHA256)
	return client.FeedFile{
		At: client.Time(cmp.Or(row.RecordTime, row.FirstSeenAt)), Name: review.SourceName(row.SourceName),
		Place: placeOf(&row.Origin, row.Topic, row.NameReused), Contents: hex.EncodeToString(contents[:]),
		Outcome: "delivered", ByAnswer: row.ByAnswer,
	}
}

func heldFileOf(x *ledger.RecordEvent) client.FeedFile {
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
