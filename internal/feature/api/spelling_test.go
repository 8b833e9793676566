package api

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
)

func TestBodySpellings(t *testing.T) {
	t.Parallel()
	b := setup(t)
	first := b.check(t, "gw", byteOrderMark+requestBody(t, "payloadSha256", strings.ToUpper(hashA), "durability", "STRICT"))
	require.Equal(t, "NEW", first.body["status"], first.body)
	again := b.check(t, "gw", requestBody(t, "payloadSha256", hashA))
	require.Equal(t, "SEEN", again.body["status"])
	require.NotContains(t, again.body, "firstPayloadSha256")
}

func TestQuerySpellings(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for loose, strict := range map[string]string{
		"/v1/sightings?since=2026-11-02T01:00:00.500000%2B0000":     "/v1/sightings?since=2026-11-02T01:00:00.5Z",
		"/v1/sightings?status=drift&state=Open&since=2026-11-02":    "/v1/sightings?status=DRIFT&state=open&since=2026-11-02T00:00:00Z",
		"/v1/registrations?payloadSha256=" + strings.ToUpper(hashA): "/v1/registrations?payloadSha256=" + hashA,
	} {
		require.Equal(t, http.StatusOK, b.get(t, strict).status)
		want := b.ask.asked[len(b.ask.asked)-1]
		require.Equal(t, http.StatusOK, b.get(t, loose).status)
		require.Equal(t, want, b.ask.asked[len(b.ask.asked)-1])
	}
}

// The OpenAPI document names one media type, but /v1/key takes the message's own.
func TestKeyAcceptsAnyMediaType(t *testing.T) {
	t.Parallel()
	var cfg Config
	setup(t, func(c *Config) { cfg = *c })
	for _, mediaType := range []string{"", "application/octet-stream", "application/edifact", "application/json", "multipart/related; boundary=b"} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/v1/key", strings.NewReader("x"))
		r.Header = http.Header{"Authorization": {"gw"}, "Content-Type": {mediaType}}
		w := httptest.NewRecorder()
		New(cfg).ServeHTTP(w, r)
		require.Equal(t, http.StatusOK, w.Code, "%s: %s", mediaType, w.Body)
	}
}

// A dismissal must close what the list with the same filter has shown.
func TestAFiltersFlowMayNameItsTenant(t *testing.T) {
	t.Parallel()
	reviews := &fakeReviews{}
	b := setup(t, func(c *Config) { c.Console.Reviews = reviews })
	require.Equal(t, http.StatusOK, b.send(t, "GET", "/v1/review/counts?flow=acme:orders", "auditor", "").status)
	requireProblem(t, b.send(t, "GET", "/v1/review/counts?flow=beta:orders", "auditor", ""), client.CodeScopeForbidden)

	const rest = `"flow":"acme:orders","until":"2026-11-29T14:02:11Z","reason":"x"}`
	requireProblem(t, b.send(t, "POST", "/v1/review/dismiss", "all", `{"tenant":"beta",`+rest), client.CodeQueryMalformed)
	require.Equal(t, http.StatusOK, b.send(t, "POST", "/v1/review/dismiss", "all", `{`+rest).status)
	f := reviews.dismissal.Filter
	require.Equal(t, []any{"orders", true, false}, []any{f.Flow, f.Tenants.MayTenant("acme"), f.Tenants.MayTenant("beta")})
}
