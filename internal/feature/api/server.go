package api

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"github.com/google/uuid"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/state"
	"dedupledger/internal/feature/actions"
	"dedupledger/internal/feature/api/fair"
	"dedupledger/internal/feature/api/register"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/feature/audit/records"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Config holds the API's dependencies and limits. Zero values select the defaults.
type Config struct {
	Auth   Authenticator
	Rules  explain.Rules
	Ledger ledger.Caller
	Decode Decoder
	// FollowRules takes up an activation that the process has not noticed yet. It may be nil.
	FollowRules func(ctx context.Context) error
	Withdraw    ledger.Withdrawer
	Lookup      func(ctx context.Context, keys []ledger.LiveKey, fresh bool) ([]ledger.LiveRow, error)
	Ask         ledger.Querier
	Archive     Archive                                        // nil: only Ask is queried
	Purged      func(context.Context) ([]ledger.Purged, error) // optional
	Dismiss     ledger.Dismisser
	Record      ledger.Recorder
	Records     Records                        // nil without Kafka
	Kind        func(topic string) topics.Kind // classifies a topic; optional
	Intake      func(raw string) string        // names a raw topic's intake topic; optional
	Judge       explain.Evaluator
	Previous    ledger.PayloadFinder                             // for Judge; optional
	Avro        func(ctx context.Context, payload []byte) []byte // see diff.Avro; optional
	Flows       explain.Flows
	Console     Console
	LedgerID    uuid.UUID // namespace of the ids of API registrations
	// Installation holds the settings that a request can ask for with InstallationHeader.
	Installation url.Values

	Undelivered *register.Undelivered            // optional
	Running     func(scope string) time.Duration // see register.Caller; optional

	Actions *actions.Service // nil without Kafka
	Reopen  func(context.Context, *ledger.Reopening) (*ledger.Reopened, error)
	Reject  func(context.Context, *state.Rejection) (*state.RejectionResult, error)
	// Protect, if set, gets a reopen or a rejection its receipt in Kafka, or returns a warning.
	Protect func(context.Context) string

	DefaultTenant string        // for a bare flow from a multi-tenant client; optional
	MaxBody       int64         // bytes; default 10 MiB
	BatchLimit    int           // items; default 1000
	CallTimeout   time.Duration // per ledger call; default 1.8 s, to respond within 2 s

	Log *slog.Logger // optional, like the callbacks below
	// Observe is called after each request that matched an endpoint.
	Observe func(Observed)
	// Trace is called after every request. route is "" if no endpoint matched.
	Trace func(r *http.Request, route, requestID string, status int, start time.Time)
	// Count is called for each verdict with its tenant:flow, except for retries of an
	// attempt.
	Count func(account string, v ledger.Verdict, reason string)
	// Acted is called for each audited request except dry runs. See Acts and Outcomes.
	Acted func(kind, outcome string)
}

// Observed describes a request for metrics. Its label values are bounded.
type Observed struct {
	Route, Method string // the route pattern, such as /v1/flows
	Status        int
	Took          time.Duration
}

func (c *Config) withDefaults() {
	if c.MaxBody <= 0 {
		c.MaxBody = 10 << 20
	}
	if c.BatchLimit <= 0 {
		c.BatchLimit = 1000
	}
	if c.CallTimeout <= 0 {
		c.CallTimeout = 1800 * time.Millisecond
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Running == nil {
		c.Running = func(string) time.Duration { return 0 }
	}
	if c.Observe == nil {
		c.Observe = func(Observed) {}
	}
	if c.Count == nil {
		c.Count = func(string, ledger.Verdict, string) {}
	}
	if c.Acted == nil {
		c.Acted = func(string, string) {}
	}
}

type server struct {
	cfg       Config
	log       *slog.Logger
	api       huma.API
	mux       *http.ServeMux
	limits    limits
	bodies    *bodyBudget
	scans     *fair.Limiter
	batches   *fair.Limiter
	work      payloadWork
	accounts  knownAccounts
	inspector *explain.Inspector
}

// New returns the handler for /v1/ and /openapi.json.
func New(cfg Config) http.Handler {
	return newServer(cfg).handler()
}

func newServer(cfg Config) *server {
	cfg.withDefaults()
	s := &server{cfg: cfg, log: cfg.Log, mux: http.NewServeMux(), limits: limits{now: time.Now}}
	s.bodies = &bodyBudget{perClient: max(minClientBudget, cfg.MaxBody), held: map[string]int64{}}
	s.scans, s.batches, s.work = fair.NewLimiter(maxScans), fair.NewLimiter(2*tenantTurns()), newPayloadWork()
	s.inspector = &explain.Inspector{Ledger: cfg.Ask, Previous: cfg.Previous, Records: cfg.Records, Kind: cfg.Kind, Evaluator: cfg.Judge, Rules: cfg.Rules, Flows: cfg.Flows}
	s.api = humago.New(s.mux, huma.Config{
		OpenAPI: &huma.OpenAPI{
			OpenAPI: "3.1.0",
			Info: &huma.Info{
				Title: "dedup-ledger", Version: "1",
				Description: "Duplicate detection and audit queries for an EDI hub. Changes within v1 are additive.",
			},
			Components: &huma.Components{
				Schemas:         newRegistry(),
				SecuritySchemes: map[string]*huma.SecurityScheme{bearer: {Type: "http", Scheme: "bearer"}},
			},
		},
		Formats:       jsonFormats(),
		DefaultFormat: "application/json",
		// A mistyped parameter must not be silently ignored.
		RejectUnknownQueryParameters: true,
		Transformers:                 []huma.Transformer{asProblem},
	})
	s.routes()
	s.documentParameters()
	// asProblem replaces huma's error model, so drop its schemas.
	schemas := s.api.OpenAPI().Components.Schemas.Map()
	delete(schemas, "ErrorModel")
	delete(schemas, "ErrorDetail")
	listNullInEnums(schemas)
	return s
}

const bearer = "bearer"

// routes registers every endpoint.
func (s *server) routes() {
	s.registerRoute()
	s.batchRoute()
	s.lookupRoute()
	s.withdrawRoute()
	s.keyRoute()
	s.flowsRoute()
	s.registrationsRoute()
	s.historyRoute()
	s.explainRoute()
	s.sightingsRoute()
	s.payloadRoute()
	s.hoursRoute()
	s.consoleRoutes()
	s.actionsRoute()
	s.gapsRoute()
	s.dismissRoute()
	s.resendRoutes()
	s.reopenRoute()
	s.rejectRoute()
	s.replayRoutes()
}

//go:embed openapi.json
var openAPI []byte

// handler adds the OpenAPI document, the fallback route and request logging.
func (s *server) handler() http.Handler {
	s.mux.HandleFunc("GET /openapi.json", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(openAPI) // fails only if the client has disconnected
	})
	s.mux.HandleFunc("/", s.notFound)
	return s.withRequestInfo(s.mux)
}

// notFound responds with 404, or 405 if the path supports other methods.
func (s *server) notFound(w http.ResponseWriter, r *http.Request) {
	var allowed []string
	for _, method := range []string{http.MethodGet, http.MethodPost} {
		other := r.Clone(r.Context())
		other.Method = method
		if _, pattern := s.mux.Handler(other); pattern != "/" {
			allowed = append(allowed, method)
		}
	}
	if len(allowed) == 0 {
		writeProblem(w, newProblem(client.CodeNotFound, "This server has no such route; it may be older than the client. Its API is described at /openapi.json."))
		return
	}
	w.Header()["Allow"] = allowed
	writeProblem(w, newProblem(client.CodeMethodNotAllowed, ""))
}

func writeProblem(w http.ResponseWriter, p *Problem) {
	maps.Copy(w.Header(), problemResponse{p}.GetHeaders())
	w.Header().Set("Content-Type", problemType)
	w.WriteHeader(p.Status)
	_ = json.NewEncoder(w).Encode(p) // fails only if the client has disconnected
}

// bodyTimeout is how long a body may take to arrive.
const bodyTimeout = 30 * time.Second

// handle registers an endpoint that requires role. failures lists its error statuses
// beyond the common 401, 403, 408, 429, 500 and 503.
func handle[I, O any](s *server, op *huma.Operation, role auth.Role, answer func(context.Context, *I) (*O, error), failures ...int) {
	op.Security = []map[string][]string{{bearer: {}}}
	op.MaxBodyBytes = s.cfg.MaxBody
	op.BodyReadTimeout = bodyTimeout
	op.SkipValidateBody = true // readObject validates, with problem codes
	op.Responses = problemResponses(s.api.OpenAPI().Components.Schemas, failures)
	op.Middlewares = append(huma.Middlewares{s.admit(role)}, op.Middlewares...)
	huma.Register(s.api, *op, func(ctx context.Context, in *I) (*O, error) {
		defer records.EndTurn(ctx) // a slow client must not keep it
		out, err := answer(ctx, in)
		if err == nil {
			return out, nil
		}
		return nil, problemResponse{s.asProblem(ctx, err)}
	})
}

// asProblem logs an unexpected error and hides it from the caller.
func (s *server) asProblem(ctx context.Context, err error) *Problem {
	if p, is := errors.AsType[*Problem](err); is {
		return p
	}
	s.log.ErrorContext(ctx, "A request failed", "request_id", requestInfoOf(ctx).id, "error", err)
	return newProblem(client.CodeInternal, "The server log has the error under this response's X-Request-Id.")
}
