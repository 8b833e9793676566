package api

import (
	"context"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/review"
	"dedupledger/ledger"
)

func (s *server) dismissMatchingRoute() {
	handle(s, &huma.Operation{
		OperationID: "dismissMatching", Method: http.MethodPost, Path: "/v1/review/dismiss", Summary: "Close the open items that match a filter; nothing is sent",
		Description: "GET /v1/review/counts with the same filter is the preview. Items with the reason drift.other_document stay open unless reasonCode names it. Each item gets its own audit event. The request is safe to repeat.",
	}, auth.RoleOperate, s.dismissMatching, bodyFailures(http.StatusGatewayTimeout)...)
	documentBody[client.DismissMatchingRequest](s, "/v1/review/dismiss")
}

func (s *server) dismissMatching(ctx context.Context, in *actionBody) (*output[client.DismissMatchingResponse], error) {
	c, o := clientOf(ctx), readObject(in.RawBody, "body")
	o.allowOnly("tenant", "flow", "partner", "status", "reasonCode", "key", "feed", "type", "blocking", "since", "until", "reason")
	var q ReviewInput
	q.Tenant, q.Flow = o.tenantAndFlow()
	q.Partner = o.optional("partner", 200)
	q.Status = o.optional("status", 7)
	q.Reason = o.optional("reasonCode", 2000)
	q.Since = o.optional("since", 64)
	q.Until = o.optional("until", 64)
	q.Key = o.optional("key", 200)
	q.Type = o.optional("type", 200)
	q.Feed = o.feed(false)
	q.Blocking = o.optional("blocking", 249)
	d := &review.Dismissal{Actor: actor(c), Why: o.reason()}
	if v := verdictNamed(q.Status); q.Status != "" && v != ledger.Drift && v != ledger.Invalid {
		o.addError(client.CodeQueryMalformed, "status", "must be DRIFT or INVALID", q.Status)
	}
	if q.Until == "" {
		o.addError(client.CodeQueryMalformed, "until", "is required; take it from GET /v1/review/counts, so that later items stay open", nil)
	}
	problem := o.problem()
	if problem == nil {
		d.Filter, problem = s.reviewFilter(&q, c)
	}
	if problem != nil {
		return nil, problem
	}
	// Close nothing that the preview has left out, unless the client has no preview.
	preview, noPreview := s.reviewFilter(&q, c.For(auth.RoleRead))
	previewed := noPreview == nil && slices.Contains(c.Roles, auth.RoleRead)
	if previewed {
		d.Filter.Tenants = commonTenants{d.Filter.Tenants, preview.Tenants}
	}
	done, err := s.cfg.Console.Reviews.Dismiss(context.WithoutCancel(ctx), d)
	if err != nil {
		problem = s.queryProblem(ctx, err)
		s.countAction(ActDismiss, problem)
		return nil, problem
	}
	s.protectDismissals(ctx)
	for range done.Count {
		s.countAction(ActDismiss, nil)
	}
	out := &output[client.DismissMatchingResponse]{client.DismissMatchingResponse{Dismissed: done.Count, More: done.More, Queued: done.Queued, OtherDocuments: done.OtherDocuments}}
	if previewed && !done.More {
		if out.Body.Forbidden, err = s.countForbidden(ctx, preview); err != nil {
			return nil, s.queryProblem(ctx, err)
		}
	}
	return out, nil
}

// countForbidden counts the open items of a reader's filter in tenants that the reader does not
// operate. Only a user of the identity provider can have the two roles for different tenants.
func (s *server) countForbidden(ctx context.Context, f review.Filter) (int64, error) {
	c := clientOf(ctx)
	if !slices.Contains(c.Roles, auth.RoleOperate) || c.For(auth.RoleRead).Is(auth.RoleOperate) {
		return 0, nil
	}
	readable, err := s.cfg.Console.Reviews.Counts(ctx, &f, false)
	if err != nil {
		return 0, err
	}
	f.Tenants = commonTenants{f.Tenants, c.For(auth.RoleOperate)}
	operable, err := s.cfg.Console.Reviews.Counts(ctx, &f, false)
	if err != nil {
		return 0, err
	}
	return max(0, readable.Drifts+readable.DeadLetters-operable.Drifts-operable.DeadLetters), nil
}

// commonTenants is the intersection of two sets of tenants.
type commonTenants struct{ a, b ledger.Tenants }

func (t commonTenants) MayTenant(tenant string) bool {
	return t.a.MayTenant(tenant) && t.b.MayTenant(tenant)
}

func (t commonTenants) AllTenants() bool { return t.a.AllTenants() && t.b.AllTenants() }

func (t commonTenants) OnlyTenant() (string, bool) {
	if tenant, only := t.a.OnlyTenant(); only && t.b.MayTenant(tenant) {
		return tenant, true
	}
	return "", false
}
