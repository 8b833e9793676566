package api

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/msgkey"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/keys/rules"
	"dedupledger/topics"
)

type flowsInput struct {
	Scope string `query:"scope" required:"true" minLength:"1" example:"acme:as2" doc:"tenant:flow; the tenant is optional as in check-and-register"`
	Key   string `query:"key" doc:"dedup key without the with_date suffix; a non-canonical key becomes hdr:<encoded>"`
	Topic string `query:"topic" maxLength:"249" example:"raw-ingest.shop" doc:"the raw topic whose entry in topics.ids applies; default: the flow's first topic"`
}

func (s *server) flowsRoute() {
	handle(s, &huma.Operation{
		OperationID: "explainFlow", Method: http.MethodGet, Path: "/v1/flows",
		Summary: "Show a flow's settings and the rule that sets each",
	}, auth.RoleRead, s.flows, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
}

func (s *server) flows(ctx context.Context, in *flowsInput) (*output[client.Flow], error) {
	c := clientOf(ctx)
	scope, problem := s.scopeOf(c, in.Scope, "query.scope")
	if problem != nil {
		return nil, problem
	}
	key := ""
	if in.Key != "" {
		canonical, code := msgkey.Explicit([]byte(in.Key))
		switch code {
		case "":
			key = canonical
		case msgkey.HeaderKeyTooLong:
			return nil, invalidField(rules.KeyTooLong, "query.key", "is too long")
		default:
			return nil, invalidField(rules.KeyEmpty, "query.key", "must not be blank")
		}
	}

	used, err := s.usedTopics(ctx, []string{scope.String()})
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	own := s.topicsOf(c, scope, used[scope.String()])
	topic := in.Topic
	if topic == "" && len(own) > 0 {
		topic = own[0]
	}
	entry, err := s.cfg.Flows.Set.TopicFor(s.cfg.Flows.Router, topic)
	if hidden := topic != "" && !c.AllTenants() && !slices.Contains(own, topic); hidden || err != nil {
		return nil, invalidField(client.CodeQueryMalformed, "query.topic", "names no topic of this flow")
	}

	flow, known := explain.OfFlowOn(s.cfg.Flows.Set, entry, scope.String(), key)
	if !known {
		return nil, unknownFlow("query.scope")
	}
	flow.Topic = topic
	flow.Topics = own
	hideOtherTenants(c, scope, flow.Settings)
	return &output[client.Flow]{Body: flow}, nil
}

func (s *server) flowWarnings(ctx context.Context, in *TenantInput) (*output[client.FlowWarnings], error) {
	tenants, problem := in.tenants(clientOf(ctx))
	if problem != nil {
		return nil, problem
	}
	out := &output[client.FlowWarnings]{client.FlowWarnings{Items: []client.Finding{}}}
	if !s.cfg.Flows.Set.Preset().Hub {
		return out, nil
	}
	found, err := s.cfg.Console.KeptApart(ctx, s.cfg.Flows.Set, tenants)
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	for _, f := range found {
		if !clientOf(ctx).AllTenants() { // the settings name other tenants and their flows
			f.Repair = "ask the hub's operator to run dedup doctor"
		}
		out.Body.Items = append(out.Body.Items, f)
	}
	return out, nil
}

// invalidField reports one invalid field.
func invalidField(code, at, message string) *Problem {
	return newProblem(code, at+": "+message, client.FieldError{Location: at, Message: message})
}

func unknownFlow(at string) *Problem {
	return invalidField(rules.FlowUnknown, at, "no rule matches this flow and builtin_rules is false")
}

// hideOtherTenants removes match patterns that may name other tenants: {acme,beta}:as2 would reveal
// beta to acme.
func hideOtherTenants(c *auth.Client, scope topics.Scope, settings []client.FlowSetting) {
	if c.AllTenants() {
		return
	}
	for i := range settings {
		if tenant, _, _ := strings.Cut(settings[i].Match, ":"); tenant != "*" && tenant != scope.Tenant {
			settings[i].Match = ""
		}
	}
}
