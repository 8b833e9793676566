package api

import (
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/base/setting"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/feature/audit/explain"
	"dedupledger/internal/keys/rules"
)

const (
	hashA = "41ab09c2d5e6f7a8b9c0d1e2f3a4b5c6d7e8f9a0b1c2d3e4f5a6b7c8d9e0f1a2"
	hashB = "9f2c771e00000000000000000000000000000000000000000000000000000000"
)

type testBundle struct {
	ledger  *fakeLedger
	ask     *fakeQuerier
	log     *strings.Builder
	cfg     Config
	handler http.Handler
}

func on[T any](value T) rules.Setting[T] {
	return rules.Setting[T]{Value: value, Set: true, At: setting.Place{Name: "dedup.yaml", Line: 9}}
}

// setup has the clients gw (tenant acme, may register), all (every tenant and role),
// two (acme and beta), and auditor (acme, may read); their tokens are their names.
func setup(t *testing.T, changes ...func(*Config)) *testBundle {
	t.Helper()
	set, err := rules.New([]rules.Rule{
		{Match: on("acme:kafka-only"), Entry: on(rules.EntryKafka)},
		{Match: on("acme:short"), TTLMax: on(10 * setting.Day)},
		{Match: on("acme:{b2b,as2}"), Namespace: on("shared")},
		{Match: on("acme:*")},
		{Match: on("beta:*")},
	}, false)
	require.NoError(t, err)
	everything := auth.Roles()
	b := &testBundle{ledger: newFakeLedger(), ask: &fakeQuerier{}, log: &strings.Builder{}}
	b.cfg = Config{
		Auth: fakeAuth{
			"gw":      {Name: "gw", Tenants: bound(t, "acme"), Roles: []auth.Role{auth.RoleRegister}},
			"all":     {Name: "all", Tenants: bound(t, "*"), Roles: everything},
			"two":     {Name: "two", Tenants: bound(t, "acme", "beta"), Roles: everything},
			"auditor": {Name: "auditor", Tenants: bound(t, "acme"), Roles: []auth.Role{auth.RoleRead}},
			"slow":    {Name: "slow", Tenants: bound(t, "acme"), Roles: everything, Rate: 3},
		},
		Rules: rules.NewKeyer(set), Flows: explain.Flows{Set: set}, Ledger: b.ledger, Withdraw: b.ledger, Lookup: b.ledger.lookup,
		Ask: b.ask, Dismiss: b.ask, Kind: testRouter(t).Kind,
		LedgerID: uuid.MustParse("0f5b0a3e-6c0e-4d0f-9b1a-2f6d7c8e9a10"),
		Log:      slog.New(slog.NewTextHandler(b.log, &slog.HandlerOptions{Level: slog.LevelDebug})),
	}
	for _, change := range changes {
		change(&b.cfg)
	}
	b.handler = New(b.cfg)
	return b
}

func bound(t testing.TB, globs ...string) rules.Tenants {
	t.Helper()
	tenants, err := rules.NewTenants(globs...)
	require.NoError(t, err)
	return tenants
}

// answer is a response that was read.
type answer struct {
	status int
	header http.Header
	body   map[string]any
	raw    string
}

func (b *testBundle) send(t *testing.T, method, path, token, body string, headers ...string) answer {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), method, path, strings.NewReader(body))
	if token != "" {
		r.Header.Set("Authorization", token)
	}
	if body != "" {
		r.Header.Set("Content-Type", "application/json")
	}
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	w := httptest.NewRecorder()
	b.handler.ServeHTTP(w, r)
	raw, err := io.ReadAll(w.Result().Body)
	require.NoError(t, err)
	a := answer{status: w.Code, header: w.Result().Header, raw: string(raw)}
	if strings.Contains(a.header.Get("Content-Type"), "json") {
		require.NoError(t, json.Unmarshal(raw, &a.body), a.raw)
	}
	return a
}

func (b *testBundle) check(t *testing.T, token, body string, headers ...string) answer {
	t.Helper()
	return b.send(t, http.MethodPost, "/v1/check-and-register", token, body, headers...)
}

// requestBody returns a valid body with the given members overridden.
func requestBody(t *testing.T, members ...any) string {
	t.Helper()
	m := map[string]any{"scope": "acme:as4", "key": "1@x", "payloadSha256": hashA}
	for pair := range slices.Chunk(members, 2) {
		m[pair[0].(string)] = pair[1]
		if pair[1] == nil {
			delete(m, pair[0].(string))
		}
	}
	text, err := json.Marshal(m)
	require.NoError(t, err)
	return string(text)
}

// TestFirstContract checks the exact JSON of the basic verdicts.
func TestFirstContract(t *testing.T) {
	t.Parallel()
	b := setup(t)
	first := b.check(t, "gw", requestBody(t, "scope", "as4", "ttlSeconds", 2592000), "Idempotency-Key", "sqs:1")
	require.Equal(t, http.StatusOK, first.status, first.raw)
	id := uuid.NewSHA1(b.cfg.LedgerID, []byte("gw/sqs:1/acme:as4/hdr:1@x")).String()
	require.JSONEq(t, `{"status":"NEW","retryCount":0,"payloadHashDrift":false,"firstSeenAt":"2026-11-29T14:02:11.480Z",
		"id":"`+id+`","scope":"acme:as4","key":"hdr:1@x","expiresAt":"2026-12-29T14:02:11.480Z","answeredBy":"cold","sameAttempt":false}`, first.raw)

	again := b.check(t, "gw", requestBody(t, "scope", "as4", "ttlSeconds", 2592000), "Idempotency-Key", "sqs:1")
	require.JSONEq(t, strings.Replace(first.raw, `"sameAttempt":false`, `"sameAttempt":true`, 1), again.raw)

	seen := b.check(t, "gw", requestBody(t, "ttlSeconds", 60))
	require.Equal(t, []any{"SEEN", 1.0, false, "2026-12-29T14:02:11.480Z", id}, []any{
		seen.body["status"], seen.body["retryCount"], seen.body["payloadHashDrift"], seen.body["expiresAt"], seen.body["id"],
	})
	require.NotContains(t, seen.body, "firstPayloadSha256")

	drift := b.check(t, "gw", requestBody(t, "payloadSha256", hashB))
	require.Equal(t, []any{"SEEN", 2.0, true, hashA}, []any{
		drift.body["status"], drift.body["retryCount"], drift.body["payloadHashDrift"], drift.body["firstPayloadSha256"],
	})
}

// TestWhatTheLedgerIsAsked: origin, key space and window of a call.
func TestWhatTheLedgerIsAsked(t *testing.T) {
	t.Parallel()
	b := setup(t)
	a := b.check(t, "two", requestBody(t, "scope", "acme:b2b", "key", "a\x00b", "ttlSeconds", 60, "sourceService", "gw-1", "attempt", "a1", "fresh", true))
	require.Equal(t, http.StatusOK, a.status, a.raw)
	require.Equal(t, []any{"acme:b2b", "acme:shared", "hdr:a%00b"}, []any{a.body["scope"], a.body["ledgerScope"], a.body["key"]})
	call := b.ledger.chunks[0][0]
	require.Equal(t, "acme:shared", call.Keys[0].Scope)
	require.Equal(t, "acme:b2b", call.TenantFlow)
	require.Equal(t, "1m0s", call.Keys[0].Window.String())
	require.Equal(t, "two/a1", call.Origin.Client+"/"+call.Origin.Attempt)
	require.Equal(t, []any{true, "auto", "gw-1"}, []any{call.Named, call.AllowedIngress, call.SourceService})

	b.check(t, "gw", requestBody(t))
	b.check(t, "gw", requestBody(t))
	one, other := b.ledger.chunks[1][0], b.ledger.chunks[2][0]
	require.False(t, one.Named)
	require.NotEqual(t, one.Origin.Attempt, other.Origin.Attempt, "made for each call")
	require.Equal(t, rules.DefaultWindow, one.Keys[0].Window)
}

// TestBareScope: a flow alone takes the tenant of the token, or the default one.
func TestBareScope(t *testing.T) {
	t.Parallel()
	b := setup(t)
	require.Equal(t, "acme:as4", b.check(t, "gw", requestBody(t, "scope", "as4")).body["scope"])
	require.Equal(t, client.CodeTenantMissing, b.check(t, "two", requestBody(t, "scope", "as4")).body["code"])
	require.Equal(t, client.CodeTenantMissing, b.check(t, "all", requestBody(t, "scope", "as4")).body["code"])

	b = setup(t, func(c *Config) { c.DefaultTenant = "beta" })
	require.Equal(t, "beta:as4", b.check(t, "all", requestBody(t, "scope", "as4")).body["scope"])
	require.Equal(t, "acme:as4", b.check(t, "gw", requestBody(t, "scope", "as4")).body["scope"], "the token's own goes first")

	b = setup(t, func(c *Config) { c.DefaultTenant = "gamma" })
	require.Equal(t, client.CodeScopeForbidden, b.check(t, "two", requestBody(t, "scope", "as4")).body["code"])
}
