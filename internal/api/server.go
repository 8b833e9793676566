package api

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"github.com/google/uuid"

	"dedupledger/client"
	"dedupledger/internal/api/auth"
	"dedupledger/internal/explain"
	"dedupledger/ledger"
	"dedupledger/topics"
)

// Config is what the API is made of. What has a default may be left at zero.
type Config struct {
	Auth     Authenticator
	Rules    explain.Rules
	Ledger   ledger.Caller
	Withdraw ledger.Withdrawer
	Ask      ledger.Asker
	Dismiss  ledger.Dismisser
	Record   ledger.Recorder
	Records  Records                        // nil: there is no Kafka, and only places of raw records are known
	Kind     func(topic string) topics.Kind // what a topic is, by its name; nil: none is the filter's
	Judge    explain.Evaluator              // what the filter makes of a record
	Flows    explain.Flows                  // what the rules say, for those who ask why
	LedgerID uuid.UUID                      // namespace of the ids of API registrations

	DefaultTenant string        // completes a bare flow where the client is not bound to one tenant; "": none does
	MaxBody       int64         // bytes; 10 MiB
	BatchLimit    int           // items; 1000
	CallTimeout   time.Duration // then the ledger counts as away; 1.8 s, so that an answer comes within 2 s

	Log *slog.Logger // nil: nothing is logged
	// Observe is told of each request that an endpoint has answered; nil: nobody is.
	Observe func(Observed)
	// Count is told of each verdict with its tenant:flow, but not of an answer that an
	// attempt gets again; nil: nobody is.
	Count func(account string, v ledger.Verdict)
	// Acted is told of each act that was asked for, dry runs apart: one of Acts and of
	// Outcomes; nil: nobody is.
	Acted func(kind, outcome string)
}

// Observed is one request as metrics see it. All its values are bounded.
type Observed struct {
	Route, Method string // of the endpoint, as /v1/flows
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
	if c.Observe == nil {
		c.Observe = func(Observed) {}
	}
	if c.Count == nil {
		c.Count = func(string, ledger.Verdict) {}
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
	inspector *explain.Inspector
}

// New makes the handler of /v1/ and of /openapi.json. Anything else is 404.
func New(cfg Config) http.Handler {
	return newServer(cfg).handler()
}

func newServer(cfg Config) *server {
	cfg.withDefaults()
	s := &server{cfg: cfg, log: cfg.Log, mux: http.NewServeMux(), limits: limits{now: time.Now}}
	s.inspector = &explain.Inspector{Ledger: cfg.Ask, Records: cfg.Records, Kind: cfg.Kind, Evaluator: cfg.Judge, Rules: cfg.Rules, Flows: cfg.Flows}
	s.api = humago.New(s.mux, huma.Config{
		OpenAPI: &huma.OpenAPI{
			OpenAPI: "3.1.0",
			Info: &huma.Info{
				Title: "dedup-ledger", Version: "1",
				Description: "One duplicate filter and one ledger for the whole hub. Within v1 there are only additions.",
			},
			Components: &huma.Components{
				Schemas:         newRegistry(),
				SecuritySchemes: map[string]*huma.SecurityScheme{bearer: {Type: "http", Scheme: "bearer"}},
			},
		},
		Formats:       map[string]huma.Format{"application/json": huma.DefaultJSONFormat, "json": huma.DefaultJSONFormat},
		DefaultFormat: "application/json",
		// A parameter that was mistyped must not be passed over, as in a body.
		RejectUnknownQueryParameters: true,
		Transformers:                 []huma.Transformer{asProblem},
	})
	s.routes()
	s.documentParameters()
	// huma registers its own model of an error, which no answer has (asProblem).
	schemas := s.api.OpenAPI().Components.Schemas.Map()
	delete(schemas, "ErrorModel")
	delete(schemas, "ErrorDetail")
	return s
}

const bearer = "bearer"

// routes registers every endpoint.
func (s *server) routes() {
	s.registerRoute()
	s.batchRoute()
	s.withdrawRoute()
	s.keyRoute()
	s.flowsRoute()
	s.registrationsRoute()
	s.historyRoute()
	s.explainRoute()
	s.sightingsRoute()
	s.payloadRoute()
	s.hoursRoute()
	s.actionsRoute()
	s.gapsRoute()
	s.dismissRoute()
}

//go:embed openapi.json
var openAPI []byte

// handler is the whole of it: numbered, observed, with our own words where there is no
// such path or method.
func (s *server) handler() http.Handler {
	s.mux.HandleFunc("GET /openapi.json", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(openAPI) // a reader that has gone needs none
	})
	s.mux.HandleFunc("/", s.nowhere)
	return s.exchanged(s.mux)
}

// nowhere answers what no endpoint does: 405 where the path has other methods.
func (s *server) nowhere(w http.ResponseWriter, r *http.Request) {
	var allowed []string
	for _, method := range []string{http.MethodGet, http.MethodPost} {
		other := r.Clone(r.Context())
		other.Method = method
		if _, pattern := s.mux.Handler(other); pattern != "/" {
			allowed = append(allowed, method)
		}
	}
	if len(allowed) == 0 {
		writeProblem(w, newProblem(client.CodeNotFound, "The API is described at /openapi.json."))
		return
	}
	w.Header()["Allow"] = allowed
	writeProblem(w, newProblem(client.CodeMethodNotAllowed, ""))
}

func writeProblem(w http.ResponseWriter, p *Problem) {
	maps.Copy(w.Header(), problemResponse{p}.GetHeaders())
	w.Header().Set("Content-Type", problemType)
	w.WriteHeader(p.Status)
	_ = json.NewEncoder(w).Encode(p) // a reader that has gone needs none
}

// bodyTimeout is how long a body may take to arrive.
const bodyTimeout = 30 * time.Second

// handle registers an endpoint for clients of a role. failures are the statuses of
// problems beside 401, 403, 408, 429, 500 and 503, which every endpoint has.
func handle[I, O any](s *server, op *huma.Operation, role auth.Role, answer func(context.Context, *I) (*O, error), failures ...int) {
	op.Security = []map[string][]string{{bearer: {}}}
	op.MaxBodyBytes = s.cfg.MaxBody + 1 // huma refuses what has as many
	op.BodyReadTimeout = bodyTimeout
	op.SkipValidateBody = true // readObject reads it: huma's checks have no codes
	op.Responses = problemResponses(s.api.OpenAPI().Components.Schemas, failures)
	op.Middlewares = append(op.Middlewares, s.admit(role))
	huma.Register(s.api, *op, func(ctx context.Context, in *I) (*O, error) {
		out, err := answer(ctx, in)
		if err == nil {
			return out, nil
		}
		return nil, problemResponse{s.asProblem(ctx, err)}
	})
}

// asProblem keeps from callers what is not meant for them.
func (s *server) asProblem(ctx context.Context, err error) *Problem {
	if p, is := errors.AsType[*Problem](err); is {
		return p
	}
	s.log.ErrorContext(ctx, "A request failed", "request_id", exchangeOf(ctx).id, "error", err)
	return newProblem(client.CodeInternal, "It was logged with the number of this request (X-Request-Id).")
}
