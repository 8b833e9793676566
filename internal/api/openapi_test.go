package api

import (
	"encoding/json"
	"flag"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

var update = flag.Bool("update", false, "write openapi.json anew")

// TestOpenAPI checks that openapi.json is current and is served.
func TestOpenAPI(t *testing.T) {
	t.Parallel()
	made, err := json.MarshalIndent(newServer(Config{}).api.OpenAPI(), "", "  ")
	require.NoError(t, err)
	made = append(made, '\n')
	if *update {
		require.NoError(t, os.WriteFile("openapi.json", made, 0o644))
	}
	kept, err := os.ReadFile("openapi.json")
	require.NoError(t, err)
	require.Equal(t, string(kept), string(made), "run go test ./internal/api -run TestOpenAPI -update")

	b := setup(t)
	served := b.send(t, "GET", "/openapi.json", "", "")
	require.Equal(t, string(openAPI), served.raw)
	require.Equal(t, "3.1.0", served.body["openapi"])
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
