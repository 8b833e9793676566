package api

import (
	"context"
	"net/http"
	"strings"
	"unicode"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/api/auth"
	"dedupledger/ledger"
)

type registrationsInput struct {
	TenantInput
	Scope  string `query:"scope" example:"acme:as4" doc:"tenant:flow, or the flow alone as in a call; default: all flows"`
	Key    string `query:"key" doc:"canonical, or any other, which counts as hdr:<encoded>"`
	Prefix string `query:"keyPrefix" maxLength:"200" example:"edifact:4098765000014:14/" doc:"of canonical keys. A month without an index for it is scanned as long as there is time, see notCovered"`
	SHA256 string `query:"payloadSha256" doc:"64 lower-case hex digits"`
	SpanInput
	PageInput
}

type registrationsOutput struct{ Body client.RegistrationPage }

func (s *server) registrationsRoute() {
	handle(s, &huma.Operation{
		OperationID: "findRegistrations", Method: http.MethodGet, Path: "/v1/registrations",
		Summary: "Was this here before? By key, key prefix or payload hash",
		Description: "Exactly one of key, keyPrefix and payloadSha256. The default is the last 30 days. Newest first; " +
			"by keyPrefix newest month first, and within a month by scope and key.",
	}, auth.RoleRead, s.registrations, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
}

func (s *server) registrations(ctx context.Context, in *registrationsInput) (*registrationsOutput, error) {
	q, problem := s.registrationsQuery(clientOf(ctx), in)
	if problem != nil {
		return nil, problem
	}
	a, err := s.cfg.Ask.Registrations(ctx, q)
	if err != nil {
		return nil, s.askProblem(ctx, err)
	}
	out := &registrationsOutput{client.RegistrationPage{Items: []client.Registration{}, Next: next(a.Next), Searched: searched(a.Searched, a.NotCovered)}}
	for i := range a.Items {
		out.Body.Items = append(out.Body.Items, s.registrationOf(&a.Items[i]))
	}
	return out, nil
}

// registrationsQuery refuses whose tenant it is not before anything else.
func (s *server) registrationsQuery(c *auth.Client, in *registrationsInput) (q *ledger.RegistrationsQuery, problem *Problem) {
	q = &ledger.RegistrationsQuery{Page: in.page(), Prefix: in.Prefix}
	if q.Tenants, problem = in.tenants(c); problem != nil {
		return nil, problem
	}
	if in.Scope != "" {
		scope, problem := s.scopeOf(c, in.Scope, "query.scope")
		if problem != nil {
			return nil, problem
		}
		q.Scope = s.spaceOf(scope, in.Prefix)
	}
	if q.Span, problem = in.span(); problem != nil {
		return nil, problem
	}
	given := 0
	for _, text := range []string{in.Key, in.Prefix, in.SHA256} {
		if text != "" {
			given++
		}
	}
	switch {
	case given != 1:
		return nil, faulty(client.CodeQueryMalformed, "query", "write exactly one of key, keyPrefix and payloadSha256")
	case in.Key != "" && in.Scope != "":
		key, problem := s.keyed(c, in.Scope, in.Key)
		q.Scope, q.Key = key.Scope, key.Key
		return q, problem
	case in.Key != "":
		q.Key, problem = canonical(in.Key, "query.key")
	case in.SHA256 != "":
		q.PayloadSHA256, problem = readSHA256(in.SHA256, "query.payloadSha256")
	case strings.ContainsFunc(in.Prefix, func(r rune) bool { return r > unicode.MaxASCII || r <= ' ' }):
		problem = faultyValue(client.CodeQueryMalformed, "query.keyPrefix", "canonical keys are printable ASCII, other bytes are written as %C3%A4", in.Prefix)
	}
	return q, problem
}
