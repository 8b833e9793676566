package api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
)

// TestRequestInfo checks that valid request IDs and trace headers are echoed and logged.
func TestRequestInfo(t *testing.T) {
	t.Parallel()
	var seen []Observed
	b := setup(t, func(c *Config) { c.Observe = func(o Observed) { o.Took = 0; seen = append(seen, o) } })
	const trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	a := b.check(t, "gw", requestBody(t), "X-Request-Id", "r-1", "traceparent", trace)
	require.Equal(t, []string{"r-1", trace}, []string{a.header.Get("X-Request-Id"), a.header.Get("Traceparent")})
	for _, word := range []string{"request_id=r-1", trace, "client=gw", "status=200", "route=/v1/check-and-register"} {
		require.Contains(t, b.log.String(), word)
	}
	for _, bad := range []string{"", "a b", strings.Repeat("x", 129), "ä"} {
		a = b.check(t, "gw", requestBody(t), "X-Request-Id", bad, "traceparent", bad+"00-zz")
		require.NoError(t, uuid.Validate(a.header.Get("X-Request-Id")), bad)
		require.Empty(t, a.header.Get("Traceparent"))
	}
	b.check(t, "gw", `{`)
	b.send(t, http.MethodGet, "/v1/nothing", "gw", "")
	b.send(t, http.MethodPatch, "/v1/flows", "gw", "")
	require.Equal(t, Observed{Route: "/v1/check-and-register", Method: "POST", Status: 200}, seen[0])
	require.Equal(t, Observed{Route: "/v1/check-and-register", Method: "POST", Status: 400}, seen[5])
	require.Len(t, seen, 6, "paths that anybody may think of are no labels")
}

func TestRefusalsLogTheirCause(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for token, cause := range map[string]string{"who": "unknown or expired", "gw": "gives the role read"} {
		b.send(t, "GET", "/v1/whoami", token, "")
		require.Regexp(t, `level=INFO .* cause=".*`+cause, b.log.String())
	}
}
