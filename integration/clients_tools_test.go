//go:build tools

package integration

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// inRepository returns the absolute path of a file in the repository.
func inRepository(t *testing.T, path string) string {
	t.Helper()
	abs, err := filepath.Abs(filepath.Join("..", path))
	require.NoError(t, err)
	return abs
}

// pythonTool returns a program of the virtual environment that `make test-tools` fills.
func pythonTool(t *testing.T, name string) string {
	t.Helper()
	return inRepository(t, ".services/python/bin/"+name)
}

// runIn runs a command that must succeed and returns its standard output.
func runIn(t *testing.T, dir string, env []string, command ...string) string {
	t.Helper()
	c := exec.CommandContext(t.Context(), command[0], command[1:]...)
	var stderr strings.Builder
	c.Dir, c.Env, c.Stderr = dir, append(os.Environ(), env...), &stderr
	out, err := c.Output()
	require.NoError(t, err, "%s\n%s\n%s", command, out, &stderr)
	return strings.TrimSpace(string(out))
}

// serveClients starts an API server and returns the environment of its clients.
func serveClients(t *testing.T) []string {
	t.Helper()
	b := newBundle(t, setup{})
	f := b.serve(t, "DEDUP_HTTP_TOKENS_FILE="+writeTokens(t, "", tokenEntry("gateway", "s3cret", "[acme]", "[register, read]")))
	return []string{"DEDUP_SERVER=" + f.url, "DEDUP_TOKEN=s3cret", "DATABASE_URL=" + b.db.OwnerURL}
}

func TestTypeScriptPackage(t *testing.T) {
	t.Parallel()
	dir, source := t.TempDir(), inRepository(t, "clients/typescript")
	archive := runIn(t, dir, nil, "npm", "pack", "--silent", source)
	runIn(t, dir, nil, "npm", "install", "--offline", "--no-audit", "--prefix", ".", archive)
	require.FileExists(t, filepath.Join(dir, "node_modules/dedup-ledger-client/dist/index.d.ts"))
	require.NoError(t, os.Symlink(inRepository(t, "node_modules/pg"), filepath.Join(dir, "node_modules/pg")))
	require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join(source, "test"))))
	require.Contains(t, runIn(t, dir, serveClients(t), "node", "--test-reporter=tap", "package.test.mjs"), "# fail 0")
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
