//go:build tools

package integration

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// serveClients starts an API server and returns the environment of its clients.
func serveClients(t *testing.T) []string {
	t.Helper()
	b := newBundle(t, setup{})
	f := b.serve(t, "DEDUP_HTTP_TOKENS_FILE="+writeTokens(t, "", tokenEntry("gateway", "s3cret", "[acme]", "[register, read]")))
	return []string{"DEDUP_SERVER=" + f.url, "DEDUP_TOKEN=s3cret", "DATABASE_URL=" + b.db.OwnerURL}
}

func TestTypeScriptPackage(t *testing.T) {
	t.Parallel()
	dir := installTypeScript(t)
	noServices := func(*testing.T) []string { return nil }
	for name, environment := range map[string]func(*testing.T) []string{
		"package": serveClients, "database": outboxAndBrokers, "patience": noServices, "types": noServices,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			require.Contains(t, runIn(t, dir, environment(t), "node", "--test-reporter=tap", name+".test.mjs"), "# fail 0")
		})
	}
}

func TestGeneratedPythonClient(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "config.yaml"), []byte("post_hooks: []"), 0o600))
	runIn(t, dir, nil, pythonTool(t, "openapi-python-client"), "generate", "--fail-on-warning", "--config=config.yaml",
		"--meta=none", "--output-path=generated", "--path="+inRepository(t, "internal/api/openapi.json"))
	out := runIn(t, dir, append(serveClients(t), "PYTHONPATH=."), pythonTool(t, "python"),
		inRepository(t, "integration/testdata/generated_client.py"), inRepository(t, "examples/invoice.edi"))
	require.Equal(t, "NEW\nSEEN\nfound 1", out)
}
