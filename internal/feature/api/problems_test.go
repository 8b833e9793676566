package api

import (
	"context"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/keys/rules"
	"dedupledger/ledger"
)

// TestProblems: each fault of a call has its own code, status and place, and the ledger
// is not asked.
func TestProblems(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 4097)
	for _, c := range []struct {
		name, token, body string
		headers           []string
		status            int
		code, location    string
	}{
		{"no JSON", "gw", `{"scope":`, nil, 400, client.CodeJSONMalformed, "body"},
		{"no body", "gw", "", []string{"Content-Type", "application/json"}, 400, client.CodeJSONMalformed, ""},
		{"no object", "gw", `[]`, nil, 400, client.CodeJSONMalformed, "body"},
		{"two texts", "gw", requestBody(t) + requestBody(t), nil, 400, client.CodeJSONMalformed, "body"},
		{"a number for a key", "gw", requestBody(t, "key", 7), nil, 400, client.CodeJSONMalformed, "body.key"},
		{"a text for a number", "gw", requestBody(t, "ttlSeconds", "60"), nil, 400, client.CodeJSONMalformed, "body.ttlSeconds"},
		{"a fraction", "gw", requestBody(t, "ttlSeconds", 1.5), nil, 400, client.CodeJSONMalformed, "body.ttlSeconds"},
		{"a text for yes", "gw", requestBody(t, "fresh", "true"), nil, 400, client.CodeJSONMalformed, "body.fresh"},
		{"not UTF-8", "gw", strings.Replace(requestBody(t), "1@x", "\xff", 1), nil, 400, client.CodeJSONMalformed, "body"},
		{"half a pair", "gw", strings.Replace(requestBody(t), "1@x", `\ud800`, 1), nil, 400, client.CodeJSONMalformed, "body"},
		{"the other half", "gw", strings.Replace(requestBody(t), "1@x", `a\udc00\ud800`, 1), nil, 400, client.CodeJSONMalformed, "body"},
		{"a mistyped member", "gw", requestBody(t, "ttlSecond", 60), nil, 400, client.CodeUnknownMember, "body.ttlSecond"},
		{"a member in another case", "gw", requestBody(t, "Scope", "acme:as4"), nil, 400, client.CodeUnknownMember, "body.Scope"},
		{"no credentials", "", requestBody(t), nil, 401, client.CodeAuthMissing, ""},
		{"unknown credentials", "who", requestBody(t), nil, 401, client.CodeAuthInvalid, ""},
		{"no role", "auditor", requestBody(t), nil, 403, client.CodeAuthRole, ""},
		{"another tenant", "gw", requestBody(t, "scope", "beta:as4"), nil, 403, client.CodeScopeForbidden, "body.scope"},
		{"another tenant, and more", "gw", requestBody(t, "scope", "beta:as4", "key", "", "ttlSeconds", 0), nil, 403, client.CodeScopeForbidden, "body.scope"},
		{"a tenant that nobody has", "gw", requestBody(t, "scope", "no-one:as4"), nil, 403, client.CodeScopeForbidden, "body.scope"},
		{"Kafka's flow by rule", "gw", requestBody(t, "scope", "kafka-only"), nil, 409, ledger.CodeFedByKafka, ""},
		{"a form", "gw", requestBody(t), []string{"Content-Type", "application/x-www-form-urlencoded"}, 415, client.CodeMediaType, ""},
		{"no media type", "gw", requestBody(t), []string{"Content-Type", ""}, 415, client.CodeMediaType, ""},
		{"too large", "gw", requestBody(t, "key", strings.Repeat("x", 11<<20)), nil, 413, client.CodeTooLarge, ""},
		{"no scope", "gw", requestBody(t, "scope", nil), nil, 422, client.CodeScopeMalformed, "body.scope"},
		{"an empty scope", "gw", requestBody(t, "scope", ""), nil, 422, client.CodeScopeMalformed, "body.scope"},
		{"two colons", "gw", requestBody(t, "scope", "acme:as4:x"), nil, 422, client.CodeScopeMalformed, "body.scope"},
		{"no flow", "gw", requestBody(t, "scope", "acme:"), nil, 422, client.CodeScopeMalformed, "body.scope"},
		{"a bare flow that is none", "two", requestBody(t, "scope", "a b"), nil, 422, client.CodeScopeMalformed, "body.scope"},
		{"which tenant", "two", requestBody(t, "scope", "as4"), nil, 422, client.CodeTenantMissing, "body.scope"},
		{"no rule", "all", requestBody(t, "scope", "gamma:as4"), nil, 422, rules.FlowUnknown, "body.scope"},
		{"no key", "gw", requestBody(t, "key", nil), nil, 422, rules.KeyEmpty, "body.key"},
		{"an empty key", "gw", requestBody(t, "key", ""), nil, 422, rules.KeyEmpty, "body.key"},
		{"a blank key", "gw", requestBody(t, "key", " \t\r\n"), nil, 422, rules.KeyEmpty, "body.key"},
		{"a long key", "gw", requestBody(t, "key", long), nil, 422, rules.KeyTooLong, "body.key"},
		{"no hash", "gw", requestBody(t, "payloadSha256", nil), nil, 422, client.CodePayloadSHA256, "body.payloadSha256"},
		{"a hash with a non-hex digit", "gw", requestBody(t, "payloadSha256", "g"+hashA[1:]), nil, 422, client.CodePayloadSHA256, "body.payloadSha256"},
		{"a short hash", "gw", requestBody(t, "payloadSha256", hashA[:63]), nil, 422, client.CodePayloadSHA256, "body.payloadSha256"},
		{"a hash of other letters", "gw", requestBody(t, "payloadSha256", strings.Repeat("g", 64)), nil, 422, client.CodePayloadSHA256, "body.payloadSha256"},
		{"no window", "gw", requestBody(t, "ttlSeconds", 0), nil, 422, client.CodeTTL, "body.ttlSeconds"},
		{"a window that is over", "gw", requestBody(t, "ttlSeconds", -1), nil, 422, client.CodeTTL, "body.ttlSeconds"},
		{"a window above all", "gw", requestBody(t, "ttlSeconds", 34560001), nil, 422, client.CodeTTL, "body.ttlSeconds"},
		{"a window above every number", "gw", `{"ttlSeconds":1e999,` + requestBody(t)[1:], nil, 422, client.CodeTTL, "body.ttlSeconds"},
		{"a window above the flow's", "gw", requestBody(t, "scope", "short", "ttlSeconds", 864001), nil, 422, client.CodeTTL, "body.ttlSeconds"},
		{"a long source", "gw", requestBody(t, "sourceService", strings.Repeat("ä", 41)), nil, 422, client.CodeSourceService, "body.sourceService"},
		{"a source with NUL", "gw", requestBody(t, "sourceService", "a\x00"), nil, 422, client.CodeSourceService, "body.sourceService"},
		{"an empty attempt", "gw", requestBody(t, "attempt", ""), nil, 422, client.CodeAttempt, "body.attempt"},
		{"a long attempt", "gw", requestBody(t, "attempt", strings.Repeat("a", 201)), nil, 422, client.CodeAttempt, "body.attempt"},
		{"a long attempt in the header", "gw", requestBody(t), []string{attemptHeader, strings.Repeat("a", 201)}, 422, client.CodeAttempt, "header.Idempotency-Key"},
		{"an attempt that is no text", "gw", requestBody(t), []string{attemptHeader, "\xff"}, 422, client.CodeAttempt, "header.Idempotency-Key"},
		{"two attempts", "gw", requestBody(t, "attempt", "a"), []string{attemptHeader, "b"}, 422, client.CodeAttempt, "header.Idempotency-Key"},
		{"a weaker durability", "gw", requestBody(t, "durability", "fast"), nil, 422, client.CodeDurability, "body.durability"},
		{"no durability", "gw", requestBody(t, "durability", "lax"), nil, 422, client.CodeDurability, "body.durability"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			a := b.check(t, c.token, c.body, c.headers...)
			require.Equal(t, c.status, a.status, a.raw)
			requireProblem(t, a, c.code)
			if c.location != "" {
				require.Equal(t, c.location, a.body["errors"].([]any)[0].(map[string]any)["location"], a.raw)
			}
			require.Empty(t, b.ledger.chunks)
			require.NotContains(t, b.log.String(), "1@x", "keys are not logged")
		})
	}
}

func requireProblem(t *testing.T, a answer, code string) {
	t.Helper()
	require.Equal(t, problemType, a.header.Get("Content-Type"), a.raw)
	require.Equal(t, code, a.body["code"], a.raw)
	require.Equal(t, "urn:dedup-ledger:problem:"+code, a.body["type"])
	require.InDelta(t, a.status, a.body["status"], 0)
	require.NotEmpty(t, a.body["title"])
	require.Equal(t, a.status == 429 || a.status == 503, a.header.Get("Retry-After") != "")
	require.Equal(t, a.status == 401, a.header.Get("Www-Authenticate") == "Bearer")
	require.Less(t, len(a.raw), 4096, "what was sent is not sent back")
}

// TestSeveralFaults: all are named, the first gives the code.
func TestSeveralFaults(t *testing.T) {
	t.Parallel()
	b := setup(t)
	a := b.check(t, "gw", requestBody(t, "scope", "a:b:c", "key", "", "payloadSha256", "x", "ttlSeconds", 0))
	requireProblem(t, a, rules.KeyEmpty)
	places := map[string]any{}
	for _, f := range a.body["errors"].([]any) {
		places[f.(map[string]any)["location"].(string)] = f.(map[string]any)["value"]
	}
	require.Equal(t, map[string]any{"body.scope": "a:b:c", "body.key": nil, "body.payloadSha256": "x", "body.ttlSeconds": 0.0}, places)
}

// TestAcceptedMembers accepts nulls, any integer notation and surrogate pairs.
func TestAcceptedMembers(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ members, key, window string }{
		{`"ttlSeconds":null,"attempt":null,"fresh":null,"sourceService":null,"durability":null`, "hdr:1@x", "720h0m0s"},
		{`"ttlSeconds":60.0,"durability":"strict"`, "hdr:1@x", "1m0s"},
		{`"ttlSeconds":6e1`, "hdr:1@x", "1m0s"},
		{`"key":"\ud83d\ude00\\ud800\u0000"`, `hdr:%F0%9F%98%80%5Cud800%00`, "720h0m0s"},
		{`"key":"as2:a/b"`, "as2:a/b", "720h0m0s"},
		{`"key":"` + strings.Repeat("x", 4096) + `"`, "", "720h0m0s"},
	} {
		b := setup(t)
		members := c.members
		if !strings.HasPrefix(members, `"key"`) {
			members = `"key":"1@x",` + members
		}
		a := b.check(t, "gw", strings.Replace(requestBody(t), `"key":"1@x"`, members, 1))
		require.Equal(t, http.StatusOK, a.status, a.raw)
		key := b.ledger.chunks[0][0].Keys[0]
		if c.key != "" {
			require.Equal(t, c.key, key.Key)
		}
		require.LessOrEqual(t, len(key.Key), 200)
		require.Equal(t, c.window, key.Window.String())
	}
}

// TestLedgerErrors: an error is never a verdict.
func TestLedgerErrors(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		change func(*fakeLedger)
		status int
		code   string
	}{
		{func(f *fakeLedger) { f.fail = ledger.ErrUnavailable }, 503, client.CodeLedgerUnavailable},
		{func(f *fakeLedger) { f.fail = ledger.ErrSchema }, 503, client.CodeLedgerUnavailable},
		{func(f *fakeLedger) { f.fail = errors.New("SQLSTATE 1@x") }, 503, client.CodeLedgerUnavailable},
		{func(f *fakeLedger) { f.fail = context.DeadlineExceeded }, 503, client.CodeLedgerUnavailable},
		{func(f *fakeLedger) { f.blocked = true }, 503, client.CodeLedgerUnavailable},
		{func(f *fakeLedger) { f.reject = "hdr:1@x" }, 422, client.CodeRejected},
		{func(f *fakeLedger) { f.refuse = ledger.CodeFedByKafka }, 409, ledger.CodeFedByKafka},
		{func(f *fakeLedger) { f.refuse = ledger.CodeBehindKafka }, 503, client.CodeBehindKafka},
		{func(f *fakeLedger) { f.refuse = "of.tomorrow" }, 500, client.CodeInternal},
	} {
		b := setup(t, func(c *Config) { c.CallTimeout = 20 * time.Millisecond })
		c.change(b.ledger)
		a := b.check(t, "gw", requestBody(t))
		require.Equal(t, c.status, a.status, a.raw)
		requireProblem(t, a, c.code)
		require.NotContains(t, a.body, "retryCount")
		require.NotContains(t, a.raw, "SQLSTATE", "what went wrong within is for the log")
	}
}

// TestNoVerdictWithinTwoSeconds, on a clock that a busy machine does not move.
func TestNoVerdictWithinTwoSeconds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b, began := setup(t), time.Now()
		b.ledger.blocked = true
		requireProblem(t, b.check(t, "gw", requestBody(t)), client.CodeLedgerUnavailable)
		require.Equal(t, 1800*time.Millisecond, time.Since(began))
	})
}

// TestClientDisconnect checks that a disconnect does not cancel a registration.
func TestClientDisconnect(t *testing.T) {
	t.Parallel()
	b := setup(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	s := newServer(b.cfg)
	outcomes := s.call(ctx, []request{{call: ledger.Request{Registration: ledger.Registration{Keys: []ledger.Key{{Scope: "acme:as4", Key: "hdr:x"}}}}}})
	require.NotNil(t, outcomes[0].Verdict)
}

// TestEveryCodeHasAKind checks that every problem code has a status.
func TestEveryCodeHasAKind(t *testing.T) {
	t.Parallel()
	f, err := parser.ParseFile(token.NewFileSet(), "../../../client/codes.go", nil, 0)
	require.NoError(t, err)
	seen := 0
	ast.Inspect(f, func(n ast.Node) bool {
		spec, is := n.(*ast.ValueSpec)
		if !is || !strings.HasPrefix(spec.Names[0].Name, "Code") {
			return true
		}
		code, err := strconv.Unquote(spec.Values[0].(*ast.BasicLit).Value)
		require.NoError(t, err)
		require.NotZero(t, kindOf(code).status, code)
		require.Regexp(t, `^[a-z0-9_]+(\.[a-z0-9_]+)?$`, code)
		seen++
		return true
	})
	require.Greater(t, seen, 25)
	for _, code := range []string{rules.FlowUnknown, rules.KeyEmpty, rules.KeyTooLong, ledger.CodeFedByKafka} {
		require.NotZero(t, kindOf(code).status, code)
	}
	require.Zero(t, kindOf("no.such").status)
}

func TestExcerpt(t *testing.T) {
	t.Parallel()
	require.Equal(t, "abc", excerpt("abc"))
	require.Equal(t, strings.Repeat("x", 99)+"…", excerpt(strings.Repeat("x", 99)+"ää"))
	require.Equal(t, "\uFFFD", excerpt("\xff"))
}

// A statement that timed out may still commit, so no write endpoint may deny its effect.
func TestTimeoutSaysTheOutcomeIsUnknown(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.ledger.fail = context.DeadlineExceeded
	for path, body := range map[string]string{
		"/v1/check-and-register":       requestBody(t),
		"/v1/check-and-register/batch": `{"items":[` + requestBody(t) + `]}`,
		"/v1/withdraw":                 `{"scope":"acme:as4","key":"1@x","attempt":"a"}`,
	} {
		got := b.send(t, http.MethodPost, path, "gw", body).raw
		require.Contains(t, got, "The outcome is unknown", path)
		require.NotContains(t, got, "Nothing was", path)
	}
}
