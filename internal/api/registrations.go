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
	Scope  string `query:"scope" example:"acme:as4" doc:"tenant:flow; the tenant is optional as in check-and-register. Default: all flows"`
	Key    string `query:"key" doc:"dedup key; a non-canonical key becomes hdr:<encoded>"`
	Prefix string `query:"keyPrefix" maxLength:"200" example:"edifact:4098765000014:14/" doc:"prefix of canonical keys. Months without a prefix index are scanned until the timeout; see notCovered"`
	SHA256 string `query:"payloadSha256" doc:"64 hex digits"`
	SpanInput
	PageInput
}

type registrationsOutput struct{ Body client.RegistrationPage }

func (s *server) registrationsRoute() {
	handle(s, &huma.Operation{
		OperationID: "findRegistrations", Method: http.MethodGet, Path: "/v1/registrations",
		Summary: "Find registrations by key, key prefix or payload hash",
		Description: "Requires exactly one of key, keyPrefix and payloadSha256. Covers the last 30 days by default. Results are newest first; " +
			"a prefix search sorts by month (newest first), scope and key.",
	}, auth.RoleRead, s.registrations, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
}

func (s *server) registrations(ctx context.Context, in *registrationsInput) (*registrationsOutput, error) {
	q, problem := s.registrationsQuery(clientOf(ctx), in)
	if problem != nil {
		return nil, problem
	}
	a, err := s.cfg.Ask.Registrations(ctx, q)
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	out := &registrationsOutput{client.RegistrationPage{Items: []client.Registration{}, Next: next(a.Next), Searched: searched(a.Searched, a.NotCovered)}}
	for i := range a.Items {
		out.Body.Items = append(out.Body.Items, s.registrationOf(&a.Items[i]))
	}
	return out, nil
}

// registrationsQuery checks tenant access before the other parameters.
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
		q.Scope = s.ledgerScope(scope, in.Prefix)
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
		return nil, invalidField(client.CodeQueryMalformed, "query", "requires exactly one of key, keyPrefix and payloadSha256")
	case in.Key != "" && in.Scope != "":
		key, problem := s.ledgerKey(c, in.Scope, in.Key)
		q.Scope, q.Key = key.Scope, key.Key
		return q, problem
	case in.Key != "":
		q.Key, problem = canonical(in.Key, "query.key")
	case in.SHA256 != "":
		q.PayloadSHA256, problem = readSHA256(in.SHA256, "query.payloadSha256")
	case strings.ContainsFunc(in.Prefix, func(r rune) bool { return r > unicode.MaxASCII || r <= ' ' }):
		problem = invalidValue(client.CodeQueryMalformed, "query.keyPrefix", "must be printable ASCII; percent-encode other bytes, as in %C3%A4", in.Prefix)
	}
	return q, problem
}
