package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"dedupledger/client"
	"dedupledger/internal/config"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/review"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// Console holds the sources of the endpoints that exist mainly for the web console.
type Console struct {
	// Totals returns sums per period, with an empty scope, and sums per scope.
	Totals func(context.Context, *ledger.HoursQuery) (*ledger.Hours, error)
	Status func(context.Context) *client.Findings
	Doctor func(context.Context) (*client.Findings, error) // nil without Kafka

	Archived      func(context.Context) ([]client.ArchivedMonth, error)
	KeptApart     func(context.Context, *rules.Set, ledger.Tenants) ([]client.Finding, error)
	TopicLines    func(set *rules.Set, names ...string) []config.TopicLine // optional
	Reviews       ConsoleLedger
	Feeds         Feeds
	Trail         func(context.Context, []ledger.Event) (*review.Trail, error) // optional
	LoopThreshold int64
}

func (s *server) consoleRoutes() {
	s.totalsRoute()
	s.diffRoute()
	s.fileKeysRoute()
	s.reviewRoutes()
	s.partnerRoutes()
	handle(s, &huma.Operation{
		OperationID: "flowWarnings", Method: http.MethodGet, Path: "/v1/flows/warnings", Summary: "List the flows whose numbered documents are kept apart",
	}, auth.RoleRead, s.flowWarnings, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
	handle(s, &huma.Operation{
		OperationID: "topicLines", Method: http.MethodGet, Path: "/v1/flows/topics", Summary: "List the raw topics, with their ID, tenant, window and clean topic",
		Description: "Without access to all tenants, only the topics that have had the caller's messages, or that belong to its tenants alone.",
	}, auth.RoleRead, s.topicLines, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
	handle(s, &huma.Operation{
		OperationID: "names", Method: http.MethodGet, Path: "/v1/names", Summary: "List known scopes and raw topics, for suggestions",
	}, auth.RoleRead, s.names, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
	handle(s, &huma.Operation{
		OperationID: "archivedMonths", Method: http.MethodGet, Path: "/v1/archive", Summary: "List the archived months",
		Description: "Requires access to all tenants.",
	}, auth.RoleRead, s.archived, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
	handle(s, &huma.Operation{
		OperationID: "whoami", Method: http.MethodGet, Path: "/v1/whoami", Summary: "Show the caller's name, roles and tenant",
	}, auth.RoleRead, whoami, http.StatusUnprocessableEntity)
	handle(s, &huma.Operation{
		OperationID: "status", Method: http.MethodGet, Path: "/v1/status", Summary: "Show the state of the installation and of this process",
		Description: "Group members, lag, the oldest waiting record and the consumers of clean come from Kafka, also while PostgreSQL is down. A result is reused for two seconds. Requires access to all tenants.",
	}, auth.RoleRead, s.status, http.StatusUnprocessableEntity)
	handle(s, &huma.Operation{
		OperationID: "doctor", Method: http.MethodPost, Path: "/v1/doctor", Summary: "Run the checks of dedup doctor",
		Description: "Uses this process's credentials and aborts a test transaction on the operator topic. A result is reused for ten seconds. Requires access to all tenants.",
	}, auth.RoleOperate, s.doctor, http.StatusUnprocessableEntity)
	handle(s, &huma.Operation{
		OperationID: "tryFlow", Method: http.MethodPost, Path: "/v1/flows/try", Summary: "Try a message against a flow's rules",
		Description: "With topic and without scope, it decodes a whole record as the filter would: the body is its value, and recordKey and headers are the rest. " +
			"The record's own tenant and flow then apply. Nothing is stored. Otherwise it is the same as POST /v1/key, for clients with the role read.",
	}, auth.RoleRead, s.try, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity, http.StatusGatewayTimeout)
	s.api.OpenAPI().Paths["/v1/flows/try"].Post.RequestBody.Required = false
}

func whoami(ctx context.Context, _ *struct{}) (*output[client.Identity], error) {
	c := clientOf(ctx)
	id := client.Identity{Client: c.Name, Actor: actor(c), AllTenants: c.AllTenants()}
	if tenant, only := c.OnlyTenant(); only {
		id.Tenant = tenant
	}
	for _, role := range c.Roles {
		id.Roles = append(id.Roles, string(role))
	}
	return &output[client.Identity]{id}, nil
}

// Findings name topics and rules, which may name any tenant.
const healthForbidden = "Health checks require access to all tenants."

func (s *server) status(ctx context.Context, _ *struct{}) (*output[*client.Findings], error) {
	if !clientOf(ctx).AllTenants() {
		return nil, newProblem(client.CodeScopeForbidden, healthForbidden)
	}
	return &output[*client.Findings]{s.cfg.Console.Status(ctx)}, nil
}

func (s *server) names(ctx context.Context, _ *struct{}) (*output[client.Names], error) {
	n, err := s.cfg.Console.Reviews.Names(ctx, clientOf(ctx))
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	return &output[client.Names]{client.Names{
		Scopes: n.Scopes, Topics: n.Topics, Tenants: n.Tenants, Documents: n.Documents, Senders: n.Senders, Feeds: n.Feeds,
	}}, nil
}

func (s *server) archived(ctx context.Context, _ *struct{}) (*output[client.ArchivedMonths], error) {
	if !clientOf(ctx).AllTenants() {
		return nil, newProblem(client.CodeScopeForbidden, "A month's totals require access to all tenants.")
	}
	months, err := s.cfg.Console.Archived(ctx)
	if err != nil {
		return nil, s.queryProblem(ctx, err)
	}
	return &output[client.ArchivedMonths]{client.ArchivedMonths{Items: months}}, nil
}

func (s *server) doctor(ctx context.Context, _ *struct{}) (*output[*client.Findings], error) {
	if !clientOf(ctx).AllTenants() {
		return nil, newProblem(client.CodeScopeForbidden, healthForbidden)
	}
	if s.cfg.Console.Doctor == nil {
		return nil, newProblem(client.CodeRecordsUnavailable, "This server cannot check Kafka: kafka.brokers is not set. Run dedup doctor with the filter's configuration.")
	}
	found, err := s.cfg.Console.Doctor(ctx)
	return &output[*client.Findings]{found}, err
}

// Unauthenticated rejects a request with 401 and the given reason.
func Unauthenticated(w http.ResponseWriter, r *http.Request, why string) {
	w.Header().Set(requestIDHeader, requestID(r))
	writeProblem(w, newProblem(client.CodeAuthMissing, why))
}
