//go:build schemathesis

package integration

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestSchemathesis holds a running server with data to its own /openapi.json.
// SCHEMATHESIS names the program, SCHEMATHESIS_ARGS are handed to it.
func TestSchemathesis(t *testing.T) {
	t.Parallel()
	program := os.Getenv("SCHEMATHESIS")
	require.NotEmpty(t, program, "SCHEMATHESIS is not set: run make schemathesis")
	data, err := filepath.Abs("testdata")
	require.NoError(t, err)
	h := newHub(t, "DEDUP_HTTP_DEFAULT_TENANT=acme", "DEDUP_LOG_LEVEL=warn")
	h.fill(t)
	args := []string{"--config-file", h.schemathesisConfig(t), "run", h.api.url + "/openapi.json", "--header", "Authorization: Bearer all"}
	c := exec.CommandContext(t.Context(), program, append(args, strings.Fields(os.Getenv("SCHEMATHESIS_ARGS"))...)...)
	c.Dir, c.Stdout, c.Stderr = t.TempDir(), os.Stdout, os.Stderr
	c.Env = append(os.Environ(), "NO_PROXY=127.0.0.1",
		"SCHEMATHESIS_HOOKS="+filepath.Join(data, "schemathesis_hooks.py"), "PYTHONDONTWRITEBYTECODE=1")
	require.NoError(t, c.Run())
	h.api.term(t)
}

// schemathesisConfig writes the configuration with the places of this run.
func (h *hub) schemathesisConfig(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("testdata/schemathesis.toml")
	require.NoError(t, err)
	places := strings.NewReplacer("${DRIFT}", h.placeOf(t, 1), "${INVALID}", h.placeOf(t, 3))
	file := filepath.Join(h.dir, "schemathesis.toml")
	require.NoError(t, os.WriteFile(file, []byte(places.Replace(string(text))), 0o600))
	return file
}
