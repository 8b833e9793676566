package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/ledger"
)

type totalsInput struct {
	TenantInput
	Flow string `query:"flow" maxLength:"40" doc:"only this flow, without its tenant"`
	By   string `query:"by" enum:"hour,day,month" default:"hour" doc:"period length; days and months are in UTC"`
	SpanInput
}

func (s *server) totalsRoute() {
	handle(s, &huma.Operation{
		OperationID: "totals", Method: http.MethodGet, Path: "/v1/totals",
		Summary: "Sum the verdicts per period and per scope",
	}, auth.RoleRead, s.totals, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
}

func (s *server) totals(ctx context.Context, in *totalsInput) (*output[client.Totals], error) {
	tenants, problem := in.tenants(clientOf(ctx))
	if problem != nil {
		return nil, problem
	}
	span, problem := in.span()
	if problem != nil {
		return nil, problem
	}
	a, err := s.cfg.Console.Totals(ctx, &ledger.HoursQuery{Tenants: tenants, Flow: in.Flow, By: ledger.By(in.By), Span: span})
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	t := client.Totals{Periods: []client.PeriodCounts{}, Scopes: []client.PeriodCounts{}, Searched: searched(a.Searched, nil)}
	t.Windows = map[string][]client.FlowWindow{}
	scopes := []string{}
	for i := range a.Items {
		if counts := countsOf(&a.Items[i]); counts.Scope == "" {
			t.Periods = append(t.Periods, counts)
		} else {
			t.Scopes = append(t.Scopes, counts)
			scopes = append(scopes, counts.Scope)
		}
	}

	used, err := s.usedTopics(ctx, scopes)
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	for _, scope := range scopes {
		t.Windows[scope] = s.windowsOf(clientOf(ctx), scope, used[scope])
	}
	return &output[client.Totals]{t}, nil
}
