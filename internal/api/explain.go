package api

import (
	"context"
	"encoding/hex"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/api/auth"
	"dedupledger/internal/explain"
	"dedupledger/ledger"
)

type explainInput struct {
	Scope string `query:"scope" example:"acme:as4" doc:"with key: tenant:flow, or the flow alone as in a call"`
	Key   string `query:"key" doc:"with scope: canonical, or any other, which counts as hdr:<encoded>"`
	Place string `query:"place" maxLength:"600" example:"duplicates/3/1290" doc:"instead: topic/partition/offset of a raw record or of its copy in clean, duplicates or dead-letter, or api:client/attempt of a call"`
	SpanInput
}

type explainOutput struct{ Body client.Explanation }

func (s *server) explainRoute() {
	handle(s, &huma.Operation{
		OperationID: "explain", Method: http.MethodGet, Path: "/v1/explain",
		Summary: "Why a record, or the copies of a key, got their verdicts, in words",
		Description: "By scope and key, or by place: of a raw record the flow's extractors run again, and the verdict is decided again by the row as it is. " +
			"Where the raw record is gone, the ledger tells, and the copy that was named; since and until then bound what no index finds (default: the last 30 days). " +
			"Of the sightings, those that are kept one by one.",
	}, auth.RoleRead, s.explain, http.StatusNotFound, http.StatusGone, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
}

func (s *server) explain(ctx context.Context, in *explainInput) (*explainOutput, error) {
	c := clientOf(ctx)
	switch {
	case in.Place != "" && (in.Scope != "" || in.Key != ""):
		return nil, faulty(client.CodeQueryMalformed, "query.place", "leave out scope and key")
	case in.Place != "":
		return s.explainPlace(ctx, in)
	case in.Scope == "" || in.Key == "":
		return nil, faulty(client.CodeQueryMalformed, "query.place", "write place, or scope and key")
	case in.Since != "" || in.Until != "":
		return nil, faulty(client.CodeQueryMalformed, "query.since", "goes with place")
	}
	key, problem := s.keyed(c, in.Scope, in.Key)
	if problem != nil {
		return nil, problem
	}
	a, err := s.cfg.Ask.History(ctx, &ledger.HistoryQuery{Tenants: c, Scope: key.Scope, Key: key.Key, Page: ledger.Page{Limit: ledger.MaxPage}})
	if err != nil {
		return nil, s.askProblem(ctx, err)
	}
	if len(a.Events) == 0 {
		return nil, s.askProblem(ctx, ledger.ErrNotFound)
	}
	out := &explainOutput{client.Explanation{Scope: key.Scope, Key: key.Key, Items: []client.Sentence{}}}
	s.tellEvents(&out.Body, a)
	return out, nil
}

// tellEvents words a history.
func (s *server) tellEvents(out *client.Explanation, a *ledger.History) {
	now := time.Now()
	if out.Complete = a.Next == ""; out.Complete {
		out.Next = explain.Next(a.Events, now)
	}
	for _, told := range explain.History(a.Events, now, explain.WindowsOf(s.cfg.Flows.Set)) {
		out.Items = append(out.Items, client.Sentence{Words: told.Words, At: client.Time(told.At)})
	}
}

func (s *server) explainPlace(ctx context.Context, in *explainInput) (*explainOutput, error) {
	span, problem := in.span()
	if problem != nil {
		return nil, problem
	}
	place, problem := placeIn(in.Place, "query.place")
	if problem != nil {
		return nil, problem
	}
	report, err := s.inspector.Inspect(ctx, clientOf(ctx), place, span)
	if err != nil {
		return nil, s.inspectProblem(ctx, err)
	}
	out := &explainOutput{client.Explanation{Scope: report.Scope, Key: report.Key, Items: []client.Sentence{}, Complete: true, Place: s.tellPlace(in.Place, report)}}
	if report.History != nil {
		s.tellEvents(&out.Body, report.History)
	}
	return out, nil
}

func (s *server) tellPlace(place string, q *explain.Placed) *client.RecordExplanation {
	verdict, reason := q.Verdict()
	told := &client.RecordExplanation{Place: place, Copy: q.Copy, Reason: reason, Words: q.Words(time.Now(), explain.WindowsOf(s.cfg.Flows.Set))}
	if verdict != 0 {
		told.Status = verdict.String()
	}
	if q.Origin.Gate != 0 {
		o := originOf(&q.Origin, q.Topic)
		told.Origin = &o
	}
	if q.Row != nil {
		r := s.registrationOf(q.Row)
		told.Registration = &r
	}
	if q.Sighting != nil {
		x := sightingOf(q.Sighting)
		told.Sighting = &x
	}
	if t := q.Today; t != nil {
		told.Today = &client.Evaluation{
			Status: t.Verdict.String(), Reason: t.Reason, Differs: q.Differs(), Scope: t.Registration.Account, Key: t.Key,
			PayloadSHA256: hex.EncodeToString(t.Registration.PayloadSHA256[:]), Tried: t.Tried,
		}
		if len(t.Registration.Keys) > 0 {
			told.Today.LedgerScope = t.Registration.Keys[0].Scope
		}
	}
	return told
}
