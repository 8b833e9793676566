package api

import (
	"encoding/json"
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/client"
	"dedupledger/internal/config/auth"
	"dedupledger/internal/feature/actions"
)

var update = flag.Bool("update", false, "write openapi.json anew")

func TestOpenAPIFile(t *testing.T) {
	t.Parallel()
	made, err := json.MarshalIndent(newServer(Config{}).api.OpenAPI(), "", "  ")
	require.NoError(t, err)
	made = append(made, '\n')
	if *update {
		require.NoError(t, os.WriteFile("openapi.json", made, 0o644))
	}
	kept, err := os.ReadFile("openapi.json")
	require.NoError(t, err)
	require.Equal(t, string(kept), string(made), "run make generate")
}

func TestOpenAPIIsServed(t *testing.T) {
	t.Parallel()
	b := setup(t)
	served := b.send(t, "GET", "/openapi.json", "", "")
	require.Equal(t, string(openAPI), served.raw)
	require.Equal(t, "3.1.0", served.body["openapi"])
}

// A validating client would otherwise refuse the null that the type allows.
func TestNullableEnumsListNull(t *testing.T) {
	t.Parallel()
	schemas := newServer(Config{}).api.OpenAPI().Components.Schemas.Map()
	require.Contains(t, schemas["ReleaseRequest"].Properties["expectState"].Enum, nil)
	require.Contains(t, schemas["CheckRequest"].Properties["durability"].Enum, nil)
	require.NotContains(t, schemas["AnswerRequest"].Properties["answer"].Enum, nil)
}

// TestDocumentOfPlaces checks that the dismiss schema forbids what the handler rejects.
func TestDocumentOfPlaces(t *testing.T) {
	t.Parallel()
	places := newServer(Config{}).api.OpenAPI().Components.Schemas.Map()["DismissRequest"].Properties["places"]
	require.False(t, places.Nullable, "null is refused")
	require.Equal(t, 1, *places.Items.MinLength, "an empty text is refused")
	for _, body := range []string{`{"places":null,"reason":"r"}`, `{"places":[""],"reason":"r"}`, `{"places":[],"reason":"r"}`} {
		o := readObject([]byte(body), "body")
		o.places()
		require.NotEmpty(t, o.code, body)
	}
}

func TestEveryDocumentedMemberIsAccepted(t *testing.T) {
	t.Parallel()
	b := setup(t, func(c *Config) { c.Actions = &actions.Service{} }) // the surplus member keeps each request from it
	document := newServer(Config{}).api.OpenAPI()
	for _, path := range []string{"/v1/release", "/v1/redrive", "/v1/dismiss", "/v1/reject", "/v1/reopen", "/v1/replays"} {
		members := map[string]any{"surplus": 1}
		for name := range document.Components.Schemas.SchemaFromRef(document.Paths[path].Post.RequestBody.Content["application/json"].Schema.Ref).Properties {
			members[name] = nil
		}
		body, err := json.Marshal(members)
		require.NoError(t, err)
		refusal := b.send(t, "POST", path, "all", string(body))
		var unknown []any
		for _, e := range refusal.body["errors"].([]any) {
			if e := e.(map[string]any); strings.Contains(e["message"].(string), "is unknown") {
				unknown = append(unknown, e["location"])
			}
		}
		require.Equal(t, []any{"body.surplus"}, unknown, path)
	}
}

func TestReplayReadsAgain(t *testing.T) {
	t.Parallel()
	q := readObject([]byte(`{"topic":"raw","newId":true,"again":true,"reason":"r"}`), "body").replay(&auth.Client{Name: "maria"})
	require.Equal(t, client.ReplaySelection{Topic: "raw", NewID: true, Again: true}, q.Selection)
}
