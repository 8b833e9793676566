package api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/keys/rules"
)

// TestFlows checks that settings have their source and reveal no other tenant.
func TestFlows(t *testing.T) {
	t.Parallel()
	b := setup(t)
	a := b.send(t, http.MethodGet, "/v1/flows?scope=short&key=1@x", "auditor", "")
	require.Equal(t, http.StatusOK, a.status, a.raw)
	require.Equal(t, []any{"acme:short", "hdr:1@x", "acme:short"}, []any{a.body["scope"], a.body["key"], a.body["ledgerScope"]})
	settings := map[string]map[string]any{}
	for _, s := range a.body["settings"].([]any) {
		settings[s.(map[string]any)["name"].(string)] = s.(map[string]any)
	}
	require.Equal(t, map[string]any{"name": "ttl_max", "value": "10d", "keys": "*", "from": "dedup.yaml:9", "match": "acme:short"}, settings["ttl_max"])
	require.Equal(t, []any{"built in", []any{"header", "auto"}}, []any{settings["extractors"]["from"], settings["extractors"]["value"]})

	long := strings.Repeat("x", 4097)
	for query, code := range map[string]string{
		"?scope=as4:":            client.CodeScopeMalformed,
		"?scope=as4&key=%20":     rules.KeyEmpty,
		"?scope=as4&key=" + long: rules.KeyTooLong,
		"?scope=as4&kee=1":       client.CodeQueryMalformed,
		"":                       client.CodeQueryMalformed,
	} {
		requireProblem(t, b.send(t, http.MethodGet, "/v1/flows"+query, "auditor", ""), code)
	}
	requireProblem(t, b.send(t, http.MethodGet, "/v1/flows?scope=gamma:x", "all", ""), rules.FlowUnknown)

	set, err := rules.New([]rules.Rule{{Match: on("{acme,beta}:as2"), Namespace: on("x")}}, true)
	require.NoError(t, err)
	b = setup(t, func(c *Config) { c.Flows.Set = set })
	require.NotContains(t, b.send(t, http.MethodGet, "/v1/flows?scope=as2", "auditor", "").raw, "beta")
	require.Contains(t, b.send(t, http.MethodGet, "/v1/flows?scope=acme:as2", "all", "").raw, "{acme,beta}:as2")
}
