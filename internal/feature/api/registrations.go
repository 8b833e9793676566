package api

import (
	"context"
	"net/http"
	"strings"
	"unicode"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/feature/audit/keysearch"
	"dedupledger/ledger"
)

// maxScans leaves one of the four search connections to indexed queries.
const maxScans = 3

type registrationsInput struct {
	TenantInput
	Scope    string `query:"scope" example:"acme:as4" doc:"tenant:flow; the tenant is optional as in check-and-register. Default: all flows"`
	Text     string `query:"q" example:"RE-2026-0042" doc:"a dedup-id, or a key or some of its fields, such as an ID or an invoice or control number, unencoded; * is a wildcard. See notCovered"`
	Key      string `query:"key" doc:"dedup key; a non-canonical key becomes hdr:<encoded>"`
	Prefix   string `query:"keyPrefix" maxLength:"200" example:"edifact:4098765000014:14/" doc:"prefix of canonical keys. Months without a prefix index are scanned until the timeout; see notCovered"`
	SHA256   string `query:"payloadSha256" doc:"64 hex digits"`
	Thorough bool   `query:"thorough" doc:"let q scan a large ledger for the whole search timeout instead of two seconds"`
	ArchiveInput
	SpanInput
	PageInput
}

func (s *server) registrationsRoute() {
	handle(s, &huma.Operation{
		OperationID: "findRegistrations", Method: http.MethodGet, Path: "/v1/registrations",
		Summary: "Find registrations by number, key, key prefix or payload hash",
		Description: "Also lists the matching duplicates and dead letters. Requires exactly one of q, key, keyPrefix and payloadSha256. By default it covers the longest window, and at least 30 days. Results are newest first; " +
			"a search by prefix or field sorts by month (newest first), scope and key.",
	}, auth.RoleRead, s.registrations, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
}

func (s *server) registrations(ctx context.Context, in *registrationsInput) (*output[client.RegistrationPage], error) {
	q, problem := s.registrationsQuery(clientOf(ctx), in)
	if problem != nil {
		return nil, problem
	}
	keys, problem := in.criteria(q)
	if problem != nil {
		return nil, problem
	}
	release, err := s.admitScan(ctx, q)
	if err != nil {
		return nil, err
	}
	defer release()
	ask := s.querier(ctx, in.ArchiveInput, in.Scope)
	a, err := ask.Registrations(ctx, q)
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	out := &output[client.RegistrationPage]{client.RegistrationPage{Items: convertAll(a.Items, s.registrationOf), Next: next(a.Next), Searched: searched(a.Searched, a.NotCovered)}}
	out.Body.Searched.Keys = keys
	if in.Cursor == "" {
		patient := in.Thorough || in.Archive || len(a.NotCovered) == 0
		if err := s.addCopies(ctx, ask, copiesQuery(q, in.Scope, a), patient, &out.Body); err != nil {
			return nil, s.queryProblem(ctx, err)
		}
	}

	delivery, err := s.findDelivery(ctx, ask, q, in.Text, &out.Body.Searched)
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	out.Body.Items = append(convertAll(delivery.Rows, s.registrationOf), out.Body.Items...)
	out.Body.Copies = append(convertAll(delivery.Events, s.sightingOf), out.Body.Copies...)
	s.completeIDs(in.Text, out.Body.Items, out.Body.Copies)
	ask.cover(&out.Body.Searched)
	return out, nil
}

func scansKeys(q *ledger.RegistrationsQuery) bool {
	return q.Prefix != "" || q.Pattern != nil && q.Pattern.Regexp != nil
}

// admitScan waits for one of the maxScans, if q needs one.
func (s *server) admitScan(ctx context.Context, q *ledger.RegistrationsQuery) (func(), error) {
	if !scansKeys(q) {
		return func() {}, nil
	}
	release, err := s.scans.Acquire(ctx, clientOf(ctx).Name, "")
	if err != nil {
		return nil, s.queryProblem(ctx, ledger.ErrTimeout)
	}
	return release, nil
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
		q.Scope = s.ledgerScope(scope, in.Prefix+in.Text)
		if in.Text != "" { // a rule may put only some of the flow's keys into a namespace
			q.Flow = scope.Flow
		}
	}
	if q.Span, problem = in.span(); problem != nil {
		return nil, problem
	}
	given := 0
	for _, text := range []string{in.Text, in.Key, in.Prefix, in.SHA256} {
		if text != "" {
			given++
		}
	}
	switch {
	case given != 1:
		return nil, invalidField(client.CodeQueryMalformed, "query", "requires exactly one of q, key, keyPrefix and payloadSha256")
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

// criteria adds the search text to q and describes what q looks for.
func (in *registrationsInput) criteria(q *ledger.RegistrationsQuery) ([]string, *Problem) {
	switch {
	case q.Key != "":
		return []string{"key " + q.Key}, nil
	case q.Prefix != "":
		return []string{"keys starting with " + q.Prefix}, nil
	case q.PayloadSHA256 != nil:
		return []string{"payload SHA-256 " + in.SHA256}, nil
	}
	pattern, err := keysearch.Parse(in.Text)
	if err != nil {
		return nil, invalidValue(client.CodeQueryMalformed, "query.q", err.Error(), in.Text)
	}
	q.Pattern, q.Thorough = &pattern.KeyPattern, in.Thorough
	return pattern.Describe(), nil
}
