package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/ledger"
)

type actionsInput struct {
	TenantInput
	Actor  string `query:"actor" maxLength:"200" doc:"only events by this person or client"`
	Kind   string `query:"kind" maxLength:"40" example:"dismiss" doc:"only events of this kind"`
	Except string `query:"except" maxLength:"400" example:"payload" doc:"kinds to leave out, separated by commas"`
	SpanInput
	PageInput
}

type actionInput struct {
	ID string `path:"id" maxLength:"20" example:"17" doc:"ID of the audit event"`
}

func (s *server) actionsRoute() {
	handle(s, &huma.Operation{
		OperationID: "actions", Method: http.MethodGet, Path: "/v1/actions", Summary: "List audit events",
		Description: "Events that may concern several tenants require access to all tenants. Of a replay of several tenants, each of them sees the time, the actor and the outcome.",
	}, auth.RoleRead, s.actions, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
	handle(s, &huma.Operation{
		OperationID: "action", Method: http.MethodGet, Path: "/v1/actions/{id}", Summary: "Get one audit event",
	}, auth.RoleRead, s.action, http.StatusNotFound, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
}

func (s *server) actions(ctx context.Context, in *actionsInput) (*output[client.ActionPage], error) {
	tenants, problem := in.tenants(clientOf(ctx))
	if problem != nil {
		return nil, problem
	}
	span, problem := in.span()
	if problem != nil {
		return nil, problem
	}
	a, err := s.cfg.Ask.Actions(ctx, &ledger.ActionsQuery{Tenants: tenants, Actor: in.Actor, Kind: in.Kind, Except: in.Except, Span: span, Page: in.page()})
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	for i := range a.Items {
		hideSharedReplay(clientOf(ctx), &a.Items[i])
	}
	return &output[client.ActionPage]{client.ActionPage{Items: convertAll(a.Items, actionOf), Next: next(a.Next)}}, nil
}

func (s *server) action(ctx context.Context, in *actionInput) (*output[client.Action], error) {
	id, err := strconv.ParseInt(in.ID, 10, 64)
	if err != nil || id < 1 {
		return nil, newProblem(client.CodeNotFound, "The audit event does not exist.")
	}
	a, err := s.cfg.Ask.Action(ctx, clientOf(ctx), id)
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	hideSharedReplay(clientOf(ctx), a)
	return &output[client.Action]{Body: actionOf(a)}, nil
}

// hideSharedReplay removes what can name or count other tenants from a replay's event.
func hideSharedReplay(c *auth.Client, a *ledger.AuditEvent) {
	if a.Kind != "replay" || c.AllTenants() {
		return
	}
	var detail struct {
		Outcome   string                 `json:"outcome"`
		Selection client.ReplaySelection `json:"selection"`
	}
	err := json.Unmarshal(a.Detail, &detail)
	if tenant := detail.Selection.Tenant; err == nil && !strings.ContainsAny(tenant, "*?[{") && tenant != "" {
		a.Detail = withoutError(a.Detail) // the ledger has matched that tenant
		return
	}

	a.Target = ""
	a.Reason = "a replay of several tenants"
	a.Detail = fmt.Appendf(nil, `{"outcome":%q}`, detail.Outcome)
}

// withoutError removes why a replay has failed. That can describe another replay, or its records.
func withoutError(detail []byte) []byte {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(detail, &members) // the caller has parsed it
	delete(members, "error")
	rest, _ := json.Marshal(members) // each member is valid JSON
	return rest
}
