package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/api/auth"
	"dedupledger/internal/review"
	"dedupledger/ledger"
)

type dismissMatchingOutput struct {
	Body client.DismissMatchingResponse
}

func (s *server) dismissMatchingRoute() {
	handle(s, &huma.Operation{
		OperationID: "dismissMatching", Method: http.MethodPost, Path: "/v1/review/dismiss", Summary: "Close the open items that match a filter; nothing is sent",
		Description: "GET /v1/review/counts with the same filter is the preview. Each item gets its own audit event. The request is safe to repeat.",
	}, auth.RoleOperate, s.dismissMatching, bodyFailures(http.StatusGatewayTimeout)...)
	documentBody[client.DismissMatchingRequest](s, "/v1/review/dismiss")
}

func (s *server) dismissMatching(ctx context.Context, in *actionBody) (*dismissMatchingOutput, error) {
	c, o := clientOf(ctx), readObject(in.RawBody, "body")
	o.allowOnly("tenant", "flow", "partner", "status", "reasonCode", "since", "until", "reason")
	var q ReviewInput
	q.Tenant, q.Flow, q.Partner = o.optional("tenant", 40), o.optional("flow", 40), o.optional("partner", 200)
	q.Status, q.Reason, q.Since, q.Until = o.optional("status", 7), o.optional("reasonCode", 64), o.optional("since", 64), o.optional("until", 64)
	d := &review.Dismissal{Actor: actor(c), Why: o.reason()}
	if v := verdictNamed(q.Status); q.Status != "" && v != ledger.Drift && v != ledger.Invalid {
		o.addError(client.CodeQueryMalformed, "status", "must be DRIFT or INVALID", q.Status)
	}
	if q.Until == "" {
		o.addError(client.CodeQueryMalformed, "until", "is required; take it from GET /v1/review/counts, so that later items stay open", nil)
	}
	problem := o.problem()
	if problem == nil {
		d.Filter, problem = q.filter(c)
	}
	if problem != nil {
		return nil, problem
	}
	done, err := s.cfg.Console.Reviews.Dismiss(context.WithoutCancel(ctx), d)
	if err != nil {
		problem = s.queryProblem(ctx, err)
		s.countAction(ActDismiss, problem)
		return nil, problem
	}
	for range done.Count {
		s.countAction(ActDismiss, nil)
	}
	return &dismissMatchingOutput{client.DismissMatchingResponse{Dismissed: done.Count, More: done.More, Queued: done.Queued}}, nil
}
