package api

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/review"
	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/actions"
	"dedupledger/ledger"
)

func (s *server) timeRoute() {
	handle(s, &huma.Operation{
		OperationID: "ledgerTime", Method: http.MethodGet, Path: "/v1/review/time", Summary: "Get the time by the ledger's clock",
		Description: "Ask for it before you read what a person will decide on, and send it as unchangedSince with the decision.",
	}, auth.RoleRead, s.ledgerTime)
}

func (s *server) ledgerTime(ctx context.Context, _ *struct{}) (*output[client.LedgerTime], error) {
	now, err := s.cfg.Console.Reviews.Now(ctx)
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	return &output[client.LedgerTime]{client.LedgerTime{Now: client.Time(now)}}, nil
}

// view reads unchangedSince.
func (o *object) view(who actions.Operator) *review.View {
	text, _ := o.text("unchangedSince")
	at, problem := readTime(text, "")
	if problem != nil {
		o.addError(client.CodeQueryMalformed, "unchangedSince", "must be an RFC 3339 time", excerpt(text))
	}
	return &review.View{At: at, Actor: who.Actor, Reason: who.Reason}
}

// missed says who did what since the caller had looked.
func missed(by ledger.Author, what string) string {
	return fmt.Sprintf("Nothing was changed: %s has %s at %s: %s", by.Actor, what, by.At.UTC().Format(time.RFC3339), by.Reason)
}

func missedDecision(d *review.Decision) string {
	return missed(d.Author, map[string]string{
		state.KindRelease: "released the copy " + d.Place,
		state.KindRedrive: "redriven the copy " + d.Place,
		state.KindDismiss: "dismissed the copy " + d.Place,
		state.KindReject:  "rejected the delivery " + d.Place,
		state.KindReopen:  "reopened this message",
	}[d.Kind])
}

// refuseChangedMessage returns a *Problem if somebody has decided about a message since the view.
func (s *server) refuseChangedMessage(ctx context.Context, v *review.View, m review.Message) error {
	found, err := s.cfg.Console.Reviews.MissedOfMessages(ctx, v, []review.Message{m})
	if err != nil || found[0] == nil {
		return err
	}
	return newProblem(client.CodeActionStale, missedDecision(found[0]))
}

// refuseNewRejection returns a *Problem if somebody has rejected a delivery of an item's message since the view.
// The address may then be that of the rejection's item, which is open too, and which the caller has never seen.
func (s *server) refuseNewRejection(ctx context.Context, v *review.View, d ledger.Dismissal) error {
	if v.At.IsZero() {
		return nil
	}

	d.DryRun = true
	item, err := s.cfg.Dismiss.Dismiss(ctx, &d)
	if err != nil || item.State != ledger.ActOpen || item.Key == "" {
		return err
	}
	return s.refuseChangedMessage(ctx, v, review.Message{Scope: item.Scope, RowKey: item.Key, Only: state.KindReject})
}

// refuseChangedItems is refuseChangedMessage for the items of a release, which it gives an error each.
func (s *server) refuseChangedItems(ctx context.Context, v *review.View, items []*actions.Item) error {
	if v.At.IsZero() || len(items) == 0 {
		return nil
	}

	messages := make([]review.Message, len(items))
	for i, it := range items {
		messages[i] = review.Message{Scope: it.Scope, RowKey: it.RowKey, Key: it.Key, SHA256: it.SHA256}
	}
	found, err := s.cfg.Console.Reviews.MissedOfMessages(ctx, v, messages)
	for i, d := range found {
		if d != nil {
			items[i].Err = &actions.RefusedError{Code: client.CodeActionStale, Detail: missedDecision(d)}
			items[i].DeliveredAt = time.Time{}
		}
	}
	return err
}

// refuseChangedAnswers returns a *Problem if somebody has given or forgotten one of a feed's answers since the view.
func (s *server) refuseChangedAnswers(ctx context.Context, v *review.View, feed string, matters func(*review.Answer) bool) error {
	if v.At.IsZero() {
		return nil
	}

	for _, forgotten := range []bool{false, true} {
		answers, err := s.answersOf(ctx, feed, forgotten)
		if err != nil {
			return err
		}
		for i := range answers {
			a := &answers[i]
			by := ledger.Author{Actor: a.Actor, Reason: a.Reason, At: a.At}
			if !matters(a) || !v.Misses(by) {
				continue
			}

			verb := "answered"
			if forgotten {
				verb = "forgotten the answer"
			}
			return newProblem(client.CodeActionStale, missed(by, fmt.Sprintf("%s %q", verb, a.Words())))
		}
	}
	return nil
}

// refuseChangedFeed returns a *Problem if, since the view, somebody has answered about a file or decided an item
// that the answer a would cover.
func (s *server) refuseChangedFeed(ctx context.Context, v *review.View, file *review.Subject, a *review.Answer) error {
	if v.At.IsZero() {
		return nil
	}

	coversFile := func(given *review.Answer) bool { return given.Contents == "" || given.Contents == file.Contents }
	if err := s.refuseChangedAnswers(ctx, v, a.Feed, coversFile); err != nil {
		return err
	}
	d, err := s.cfg.Console.Reviews.MissedOfFeed(ctx, v, a)
	if err != nil || d == nil {
		return err
	}
	return newProblem(client.CodeActionStale, missedDecision(d))
}
