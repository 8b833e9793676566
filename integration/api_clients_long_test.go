//go:build long

package integration

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestGeneratedPythonClient(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "config.yaml"), []byte("post_hooks: []"), 0o600))
	runIn(t, dir, nil, pythonTool(t, "openapi-python-client"), "generate", "--fail-on-warning", "--config=config.yaml",
		"--meta=none", "--output-path=generated", "--path="+inRepository(t, "internal/feature/api/openapi.json"))
	out := runIn(t, dir, append(serveClients(t), "PYTHONPATH=."), pythonTool(t, "python"),
		inRepository(t, "integration/testdata/generated_client.py"), inRepository(t, "examples/invoice.edi"))
	require.Equal(t, "NEW\nSEEN\nfound 1", out)
}
