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
	Scope string `query:"scope" example:"acme:as2" doc:"tenant:flow; the tenant is optional as in check-and-register. Without it: the topic's only flow, or else one that has no rule of its own"`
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
	key, problem := in.canonicalKey()
	if problem != nil {
		return nil, problem
	}
	var route *topics.Route
	if in.Topic != "" {
		route, problem = s.visibleRoute(ctx, in.Topic)
	}
	if problem != nil {
		return nil, problem
	}

	c := clientOf(ctx)
	if in.Scope != "" {
		scope, problem := s.scopeOf(c, in.Scope, "query.scope")
		if problem != nil {
			return nil, problem
		}
		return s.flowOn(ctx, in.Topic, scope, key)
	}
	if route == nil {
		return nil, invalidField(client.CodeQueryMalformed, "query.scope", "is required unless topic is given")
	}
	scope, isOnlyOne := typicalScope(c, route)
	if isOnlyOne {
		return s.flowOn(ctx, in.Topic, scope, key)
	}

	entry, _ := s.cfg.Flows.Set.TopicFor(s.cfg.Flows.Router, in.Topic) // visibleRoute has checked it
	typical, _ := explain.OfFlowOn(s.cfg.Flows.Set, entry, scope.String(), key)
	settings := append([]client.FlowSetting{}, typical.Settings...) // none if every flow needs a rule
	hideOtherTenants(c, scope, settings)
	return &output[client.Flow]{Body: client.Flow{Key: key, Topic: in.Topic, Settings: settings}}, nil
}

func (in *flowsInput) canonicalKey() (string, *Problem) {
	if in.Key == "" {
		return "", nil
	}
	switch canonical, code := msgkey.Explicit([]byte(in.Key)); code {
	case "":
		return canonical, nil
	case msgkey.HeaderKeyTooLong:
		return "", invalidField(rules.KeyTooLong, "query.key", "is too long")
	default:
		return "", invalidField(rules.KeyEmpty, "query.key", "must not be blank")
	}
}

// flowOn describes a flow on a topic that the caller may see, or for "" on its first.
func (s *server) flowOn(ctx context.Context, topic string, scope topics.Scope, key string) (*output[client.Flow], error) {
	c := clientOf(ctx)
	byScope, err := s.usedTopics(ctx, []string{scope.String()})
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	used := byScope[scope.String()]
	own := s.topicsOf(c, scope, slices.Clone(used))
	if topic == "" && len(own) > 0 {
		topic = own[0]
	}

	entry, _ := s.cfg.Flows.Set.TopicFor(s.cfg.Flows.Router, topic) // visibleRoute or topicsOf has checked it
	flow, known := explain.OfFlowOn(s.cfg.Flows.Set, entry, scope.String(), key)
	if !known {
		return nil, unknownFlow("query.scope")
	}
	flow.Topic = topic
	flow.Topics = own
	hideOtherTenants(c, scope, flow.Settings)

	if len(used) == 0 {
		flow.Unused, err = s.isUnused(ctx, scope)
	}
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	return &output[client.Flow]{Body: flow}, nil
}

// isUnused is for a flow that no topic has had a message of. It may still be a topic's fixed scope, or
// come through the API.
func (s *server) isUnused(ctx context.Context, scope topics.Scope) (bool, error) {
	if s.cfg.Console.TopicLines == nil {
		return false, nil
	}
	for _, line := range s.cfg.Console.TopicLines(s.cfg.Flows.Set) {
		if route, err := s.cfg.Flows.Router.Route(line.Topic); err == nil && route.Scope == scope {
			return false, nil
		}
	}

	tenant, err := rules.NewTenants(scope.Tenant)
	if err != nil {
		return false, err
	}
	names, err := s.cfg.Console.Reviews.Names(ctx, tenantFilter{clientOf(ctx), tenant})
	if err != nil {
		return false, err
	}
	return !slices.Contains(names.Scopes, scope.String()), nil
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
