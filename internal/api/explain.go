package api

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/internal/explain"
	"dedupledger/ledger"
)

type explainInput struct {
	Scope string `query:"scope" example:"acme:as4" doc:"with key: tenant:flow, or the flow alone as in a call"`
	Key   string `query:"key" doc:"with scope: canonical, or any other, which counts as hdr:<encoded>"`
	Place string `query:"place" maxLength:"600" example:"duplicates/3/1290" doc:"instead: topic/partition/offset of a raw record or of its copy in clean, duplicates or dead-letter, or api:client/attempt of a call"`
	SpanInput
}

// Explanation is a history in words.
type Explanation struct {
	_ struct{} `additionalProperties:"true"`

	Next     string      `json:"next,omitempty" doc:"what the next copy will be, by the clock of the server that answers; none where the history is not complete"`
	Items    []Explained `json:"items" nullable:"false" doc:"in order of the history; words are for people and may change"`
	Complete bool        `json:"complete" doc:"false: more than 500 events, the first of them are told; GET /v1/history has all"`
	Scope    string      `json:"scope" doc:"where the key is unique"`
	Key      string      `json:"key" doc:"canonical; empty with a place whose record has none"`

	Place *PlaceExplained `json:"place,omitempty" doc:"of a place that was asked about"`
}

// Explained is one sentence.
type Explained struct {
	_ struct{} `additionalProperties:"true"`

	Words string `json:"words"`
	At    Time   `json:"at"`
}

type explainOutput struct{ Body Explanation }

func (s *server) explainRoute() {
	handle(s, &huma.Operation{
		OperationID: "explain", Method: http.MethodGet, Path: "/v1/explain",
		Summary: "Why a record, or the copies of a key, got their verdicts, in words",
		Description: "By scope and key, or by place: of a raw record the flow's extractors run again, and the verdict is decided again by the row as it is. " +
			"Where the raw record is gone, the ledger tells, and the copy that was named; since and until then bound what no index finds (default: the last 30 days). " +
			"Of the sightings, those that are kept one by one.",
	}, RoleRead, s.explain, http.StatusNotFound, http.StatusGone, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
}

func (s *server) explain(ctx context.Context, in *explainInput) (*explainOutput, error) {
	c := clientOf(ctx)
	switch {
	case in.Place != "" && (in.Scope != "" || in.Key != ""):
		return nil, faulty(CodeQueryMalformed, "query.place", "leave out scope and key")
	case in.Place != "":
		return s.explainPlace(ctx, in)
	case in.Scope == "" || in.Key == "":
		return nil, faulty(CodeQueryMalformed, "query.place", "write place, or scope and key")
	case in.Since != "" || in.Until != "":
		return nil, faulty(CodeQueryMalformed, "query.since", "goes with place")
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
	out := &explainOutput{Explanation{Scope: key.Scope, Key: key.Key, Items: []Explained{}}}
	s.tellEvents(&out.Body, a)
	return out, nil
}

// tellEvents words a history.
func (s *server) tellEvents(out *Explanation, a *ledger.History) {
	now := time.Now()
	if out.Complete = a.Next == ""; out.Complete {
		out.Next = explain.Next(a.Events, now)
	}
	for _, told := range explain.History(a.Events, now, explain.WindowsOf(s.cfg.Flows.Set)) {
		out.Items = append(out.Items, Explained{Words: told.Words, At: Time(told.At)})
	}
}
