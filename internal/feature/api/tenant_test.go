package api

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/danielgtaylor/huma/v2"
	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/core/review"
	"dedupledger/internal/core/state"
	"dedupledger/ledger"
)

// foreign are requests about tenant beta, one of each endpoint, with what a client of
// acme alone is told. An endpoint that is missing here fails the test.
func foreign(t *testing.T) map[string]struct{ query, body, code string } {
	return map[string]struct{ query, body, code string }{
		"POST /v1/check-and-register":       {"", requestBody(t, "scope", "beta:as4"), client.CodeScopeForbidden},
		"POST /v1/check-and-register/batch": {"", `{"items":[` + requestBody(t, "scope", "beta:as4") + `]}`, "in results"},
		"POST /v1/withdraw":                 {"", `{"scope":"beta:as4","key":"1@x","attempt":"1"}`, client.CodeScopeForbidden},
		"POST /v1/lookup":                   {"", `{"scope":"beta:as4","keys":["1@x"]}`, client.CodeScopeForbidden},
		"POST /v1/key":                      {"?scope=beta:as4", "UNB", client.CodeScopeForbidden},
		"GET /v1/flows":                     {"?scope=beta:as4", "", client.CodeScopeForbidden},
		"GET /v1/registrations":             {"?scope=beta:as4&key=1@x", "", client.CodeScopeForbidden},
		"GET /v1/history":                   {"?scope=beta:as4&key=1@x", "", client.CodeScopeForbidden},
		"GET /v1/explain":                   {"?scope=beta:as4&key=1@x", "", client.CodeScopeForbidden},
		"GET /v1/evidence":                  {"?scope=beta:as4&key=1@x", "", client.CodeScopeForbidden},
		"GET /v1/sightings/payload":         {"?place=duplicates/0/1", "", client.CodeNotFound},
		"GET /v1/sightings":                 {"?scope=beta:as4", "", client.CodeScopeForbidden},
		"GET /v1/hours":                     {"?tenant=beta", "", client.CodeScopeForbidden},
		"GET /v1/totals":                    {"?tenant=beta", "", client.CodeScopeForbidden},
		"GET /v1/diff":                      {"?place=duplicates/0/1", "", client.CodeNotFound},
		"GET /v1/whoami":                    {"", "", "own data"},
		"POST /v1/file-keys":                {"", "UNB", "own data"},
		"GET /v1/status":                    {"", "", client.CodeScopeForbidden},
		"POST /v1/doctor":                   {"", "", client.CodeScopeForbidden},
		"POST /v1/flows/try":                {"?scope=beta:as4", "UNB", client.CodeScopeForbidden},
		"GET /v1/review":                    {"?tenant=beta", "", client.CodeScopeForbidden},
		"GET /v1/review/accounts":           {"?tenant=beta", "", client.CodeScopeForbidden},
		"GET /v1/review/counts":             {"?tenant=beta", "", client.CodeScopeForbidden},
		"POST /v1/review/dismiss":           {"", `{"tenant":"beta","until":"2026-11-29T14:02:11Z","reason":"x"}`, client.CodeScopeForbidden},
		"GET /v1/review/time":               {"", "", "own data"},
		"GET /v1/review/feeds":              {"?tenant=beta", "", client.CodeScopeForbidden},
		"GET /v1/feeds":                     {"?tenant=beta", "", client.CodeScopeForbidden},
		"GET /v1/feeds/files":               {"?feed=5d41402abc4b2a76", "", client.CodeNotFound},
		"GET /v1/feeds/held":                {"?feed=5d41402abc4b2a76", "", "own data"},
		"GET /v1/feeds/preview":             {"?place=duplicates/0/1", "", client.CodeNotFound},
		"POST /v1/feeds/answer":             {"", `{"place":"duplicates/0/1","answer":"counts","reason":"x"}`, client.CodeNotFound},
		"POST /v1/feeds/forget":             {"", `{"feed":"5d41402abc4b2a76","reason":"x"}`, client.CodeNotFound},
		"GET /v1/partners":                  {"?tenant=beta", "", client.CodeScopeForbidden},
		"GET /v1/partners/messages":         {"?tenant=beta", "", client.CodeScopeForbidden},
		"GET /v1/flows/warnings":            {"?tenant=beta", "", client.CodeScopeForbidden},
		"GET /v1/names":                     {"", "", "own data"},
		"GET /v1/flows/topics":              {"", "", "own data"},
		"GET /v1/archive":                   {"", "", client.CodeScopeForbidden},
		"POST /v1/replays/{id}/resume":      {"", `{"reason":"x"}`, client.CodeScopeForbidden},
		"GET /v1/gaps":                      {"", "", client.CodeScopeForbidden},
		"GET /v1/actions":                   {"?tenant=beta", "", client.CodeScopeForbidden},
		"GET /v1/actions/{id}":              {"", "", client.CodeNotFound},
		"POST /v1/dismiss":                  {"", `{"places":["raw/0/1"],"reason":"x"}`, "in items"},
		"POST /v1/reopen":                   {"", `{"scope":"beta:as4","key":"1@x","reason":"x"}`, client.CodeScopeForbidden},
		"POST /v1/reject":                   {"", `{"scope":"beta:as4","key":"hdr:1@x","id":"0f5b0a3e-0000-5000-8000-000000000001","reason":"x"}`, client.CodeScopeForbidden},
		"GET /v1/replays":                   {"", "", "no items"},
		"GET /v1/replays/{id}":              {"", "", client.CodeScopeForbidden},
		"POST /v1/replays":                  {"", `{"topic":"raw-ingest.as2","offsets":["0:0-1"],"reason":"x"}`, client.CodeScopeForbidden},
		"POST /v1/replays/{id}/cancel":      {"", `{"reason":"x"}`, client.CodeScopeForbidden},
		"POST /v1/redrive":                  {"", `{"reasonCode":"flow.unknown","tenant":"beta","reason":"x"}`, client.CodeScopeForbidden},
		// A release needs Kafka: TestActionsAfterRetention tries another tenant's places.
		"POST /v1/release": {"", `{"places":["duplicates/0/1"],"reason":"x"}`, client.CodeActionUnavailable},
	}
}

// betasFeeds has one answer, which is beta's.
type betasFeeds struct{ Feeds }

func (betasFeeds) Answers(_ context.Context, q *review.AnswersQuery) (*review.Answers, error) {
	if !q.Tenants.MayTenant("beta") {
		return &review.Answers{}, nil
	}
	return &review.Answers{Items: []review.Answer{{Feed: "5d41402abc4b2a76", Scope: "beta:as4"}}}, nil
}

func (betasFeeds) Answer(context.Context, *review.Answer, string) error { return nil }

func (betasFeeds) Files(context.Context, ledger.Tenants, string) (*review.FeedFiles, error) {
	return &review.FeedFiles{}, nil
}

func (betasFeeds) Held(_ context.Context, q *review.HeldQuery) (*ledger.RecordEvents, error) {
	if !q.Tenants.MayTenant("beta") {
		return &ledger.RecordEvents{}, nil
	}
	return &ledger.RecordEvents{Items: []ledger.RecordEvent{{Scope: "beta:as4"}}}, nil
}

func (betasFeeds) Waiting(context.Context, *review.ItemsQuery) (*review.WaitingFeeds, error) {
	return &review.WaitingFeeds{}, nil
}

// operations are the endpoints as the document has them.
func operations(s *server) map[string]*huma.Operation {
	all := map[string]*huma.Operation{}
	for path, item := range s.api.OpenAPI().Paths {
		for method, op := range map[string]*huma.Operation{http.MethodGet: item.Get, http.MethodPost: item.Post, http.MethodPut: item.Put, http.MethodDelete: item.Delete, http.MethodPatch: item.Patch} {
			if op != nil {
				all[method+" "+path] = op
			}
		}
	}
	return all
}

// TestTenantsAreApart walks over every endpoint there is: whoever is not of the tenant,
// lacks the role or has no credentials learns nothing, and nothing is looked up.
func TestTenantsAreApart(t *testing.T) {
	t.Parallel()
	kafka := &fakeRecords{}
	kafka.put(t, "duplicates/0/1", "beta:as4", "x", copyHeaders("SEEN", "beta:as4", "raw-ingest.as2/0/1", "x")...)
	b := setup(t, func(c *Config) {
		c.Records, c.Record = kafka, &fakeRecorder{}
		c.Reject = func(context.Context, *state.Rejection) (*state.RejectionResult, error) {
			return nil, ledger.ErrNotFound
		}
		c.Reopen = func(context.Context, *ledger.Reopening) (*ledger.Reopened, error) { return nil, ledger.ErrNotFound }
		c.Auth.(fakeAuth)["acme"] = auth.Client{Name: "acme", Tenants: bound(t, "acme"), Roles: auth.Roles()}
		c.Console = Console{Totals: c.Ask.Hours, Reviews: &fakeReviews{}, Status: func(context.Context) *client.Findings { return &client.Findings{} }}
		c.Console.Feeds = betasFeeds{}
		c.Console.Archived = func(context.Context) ([]client.ArchivedMonth, error) { return nil, nil }
		c.Auth.(fakeAuth)["idle"] = auth.Client{Name: "idle", Tenants: bound(t, "*")}
	})
	asked := foreign(t)
	require.ElementsMatch(t, slices.Collect(maps.Keys(operations(newServer(b.cfg)))), slices.Collect(maps.Keys(asked)))

	// What beta has must not be seen.
	require.Equal(t, "NEW", b.check(t, "all", requestBody(t, "scope", "beta:as4", "attempt", "1")).body["status"])
	b.ledger.chunks = nil
	for endpoint, c := range asked {
		method, path, _ := strings.Cut(endpoint, " ")
		a := b.send(t, method, path+c.query, "acme", c.body)
		switch c.code {
		case "no items":
			require.Equal(t, []any{}, a.body["items"])
		case client.CodeNotFound, client.CodeActionUnavailable:
			requireProblem(t, a, c.code)
		case "in items":
			require.Equal(t, client.CodeNotFound, first(a)["problem"].(map[string]any)["code"])
		case "own data":
			require.Equal(t, http.StatusOK, a.status)
			require.NotContains(t, a.raw, "beta")
		case "in results":
			require.Equal(t, http.StatusOK, a.status)
			require.Equal(t, client.CodeScopeForbidden, a.body["results"].([]any)[0].(map[string]any)["code"], endpoint)
		default:
			require.Equal(t, http.StatusForbidden, a.status, "%s: %s", endpoint, a.raw)
			requireProblem(t, a, c.code)
		}
		for _, leak := range []string{"firstSeen", hashA, "retryCount", "NEW", "SEEN"} {
			require.NotContains(t, a.raw, leak, endpoint)
		}
		requireProblem(t, b.send(t, method, path+c.query, "", c.body), client.CodeAuthMissing)
		requireProblem(t, b.send(t, method, path+c.query, "who", c.body), client.CodeAuthInvalid)
		requireProblem(t, b.send(t, method, path+c.query, "idle", c.body), client.CodeAuthRole)
	}
	require.Empty(t, b.ledger.chunks, "nothing is looked up")
	require.Contains(t, b.ledger.rows, [2]string{"beta:as4", "hdr:1@x"}, "not withdrawn")

	// The negative control: the same requests of who may.
	for endpoint, c := range asked {
		method, path, _ := strings.Cut(endpoint, " ")
		who := "two"
		if path == "/v1/status" || path == "/v1/doctor" || path == "/v1/gaps" || path == "/v1/archive" || strings.HasPrefix(path, "/v1/replays") {
			who = "all" // these are of no tenant
		}
		require.NotEqual(t, http.StatusForbidden, b.send(t, method, path+c.query, who, c.body).status, endpoint)
	}
}
