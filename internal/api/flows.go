package api

import (
	"context"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/api/auth"
	"dedupledger/internal/explain"
	"dedupledger/internal/rules"
	"dedupledger/topics"
	"dedupledger/topics/msgkey"
)

type flowsInput struct {
	Scope string `query:"scope" required:"true" minLength:"1" example:"acme:as2" doc:"tenant:flow, or the flow alone as in a call"`
	Key   string `query:"key" doc:"canonical key without the date of with_date, or any other, which counts as hdr:<encoded>"`
}

type flowsOutput struct{ Body client.Flow }

func (s *server) flowsRoute() {
	handle(s, &huma.Operation{
		OperationID: "explainFlow", Method: http.MethodGet, Path: "/v1/flows",
		Summary: "Which rule gives each setting of a flow, by file and line",
	}, auth.RoleRead, s.flows, http.StatusUnprocessableEntity)
}

func (s *server) flows(ctx context.Context, in *flowsInput) (*flowsOutput, error) {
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
			return nil, faulty(rules.KeyTooLong, "query.key", "is too long")
		default:
			return nil, faulty(rules.KeyEmpty, "query.key", "is empty but for blanks")
		}
	}
	flow, known := explain.OfFlow(s.cfg.Flows.Set, scope.String(), key)
	if !known {
		return nil, unknownFlow("query.scope")
	}
	hideOthers(c, scope, flow.Settings)
	return &flowsOutput{Body: flow}, nil
}

// faulty is a problem of one place of a request.
func faulty(code, at, message string) *Problem {
	return newProblem(code, at+": "+message, client.FieldError{Location: at, Message: message})
}

func unknownFlow(at string) *Problem {
	return faulty(rules.FlowUnknown, at, "no rule speaks of this flow and builtin_rules is false")
}

// hideOthers leaves out what rules match where it may name other tenants: a rule for
// {acme,beta}:as2 tells acme that there is a beta.
func hideOthers(c *auth.Client, scope topics.Scope, settings []client.FlowSetting) {
	if c.AllTenants() {
		return
	}
	for i := range settings {
		if tenant, _, _ := strings.Cut(settings[i].Match, ":"); tenant != "*" && tenant != scope.Tenant {
			settings[i].Match = ""
		}
	}
}
