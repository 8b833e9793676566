package api

import (
	"context"
	"fmt"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/feature/audit/explain"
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
	for i := range a.Items {
		if counts := countsOf(&a.Items[i]); counts.Scope == "" {
			t.Periods = append(t.Periods, counts)
		} else {
			t.Scopes = append(t.Scopes, counts)
			t.Windows[counts.Scope] = s.windowsOf(counts.Scope)
		}
	}
	return &output[client.Totals]{t}, nil
}

// windowsOf is empty for a scope without rules.
func (s *server) windowsOf(scope string) []client.FlowWindow {
	windows := []client.FlowWindow{}
	if scope == ledger.UnreadableScope {
		return windows
	}
	flow, _ := explain.OfFlow(s.cfg.Flows.Set, scope, "")
	for _, setting := range flow.Settings {
		if setting.Name == "window" {
			windows = append(windows, client.FlowWindow{Keys: setting.Keys, Window: fmt.Sprint(setting.Value)})
		}
	}
	return windows
}
