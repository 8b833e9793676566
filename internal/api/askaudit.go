package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/api/auth"
	"dedupledger/ledger"
)

type historyInput struct {
	Scope string `query:"scope" required:"true" minLength:"1" example:"acme:as4" doc:"tenant:flow; the tenant is optional as in check-and-register"`
	Key   string `query:"key" required:"true" minLength:"1" doc:"dedup key; a non-canonical key becomes hdr:<encoded>"`
	SpanInput
	PageInput
}

type historyOutput struct{ Body client.HistoryPage }

func (s *server) historyRoute() {
	handle(s, &huma.Operation{
		OperationID: "history", Method: http.MethodGet, Path: "/v1/history",
		Summary: "List a key's events, oldest first", Description: "Covers all months, including closed and expired registrations.",
	}, auth.RoleRead, s.history, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
}

func (s *server) history(ctx context.Context, in *historyInput) (*historyOutput, error) {
	c := clientOf(ctx)
	key, problem := s.ledgerKey(c, in.Scope, in.Key)
	if problem != nil {
		return nil, problem
	}
	span, problem := in.span()
	if problem != nil {
		return nil, problem
	}
	a, err := s.cfg.Ask.History(ctx, &ledger.HistoryQuery{Tenants: c, Scope: key.Scope, Key: key.Key, Span: span, Page: in.page()})
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	out := &historyOutput{client.HistoryPage{Scope: key.Scope, Key: key.Key, Items: []client.HistoryEvent{}, Next: next(a.Next)}}
	for _, e := range a.Events {
		out.Body.Items = append(out.Body.Items, s.eventOf(&e))
	}
	return out, nil
}

func (s *server) eventOf(e *ledger.Event) client.HistoryEvent {
	out := client.HistoryEvent{At: client.Time(e.At)}
	switch {
	case e.Row != nil:
		r := s.registrationOf(e.Row)
		out.Registration = &r
	case e.Sighting != nil:
		x := sightingOf(e.Sighting)
		out.Sighting = &x
	case e.Act != nil:
		a := actionOf(e.Act)
		out.Action = &a
	}
	return out
}

type hoursInput struct {
	TenantInput
	Flow string `query:"flow" maxLength:"40"`
	By   string `query:"by" enum:"hour,day,month" default:"hour" doc:"period length; days and months are in UTC"`
	SpanInput
	PageInput
}

type hoursOutput struct{ Body client.CountsPage }

func (s *server) hoursRoute() {
	handle(s, &huma.Operation{
		OperationID: "hours", Method: http.MethodGet, Path: "/v1/hours",
		Summary: "Count messages per scope, period and verdict",
	}, auth.RoleRead, s.hours, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
}

func (s *server) hours(ctx context.Context, in *hoursInput) (*hoursOutput, error) {
	tenants, problem := in.tenants(clientOf(ctx))
	if problem != nil {
		return nil, problem
	}
	span, problem := in.span()
	if problem != nil {
		return nil, problem
	}
	a, err := s.cfg.Ask.Hours(ctx, &ledger.HoursQuery{Tenants: tenants, Flow: in.Flow, By: ledger.By(in.By), Span: span, Page: in.page()})
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	out := &hoursOutput{client.CountsPage{Items: []client.PeriodCounts{}, Next: next(a.Next), Searched: searched(a.Searched, nil)}}
	for i := range a.Items {
		h := &a.Items[i]
		out.Body.Items = append(out.Body.Items, client.PeriodCounts{
			At: client.Time(h.At), Scope: h.Scope, In: tally(h.In()), New: tally(h.New), Seen: tally(h.Seen), Drift: tally(h.Drift), Invalid: tally(h.Invalid),
		})
	}
	return out, nil
}
