//go:build tools || long

package kubernetes

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
)

const (
	chart      = "../helm"
	everything = "--values=testdata/everything.yaml"
)

// tool finds a program that install.sh has put into a folder, or else on PATH.
func tool(t *testing.T, folder, name string) string {
	t.Helper()
	path, err := exec.LookPath(filepath.Join(cmp.Or(os.Getenv(devservices.EnvFolder), "../../.services"), folder, "bin", name))
	if err != nil {
		path, err = exec.LookPath(name)
	}
	require.NoError(t, err, "run internal/dev/devservices/install.sh --long")
	return path
}

// helm prepares a call that knows nothing of the user's clusters or settings.
func helm(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	c := exec.CommandContext(t.Context(), tool(t, "helm", "helm"), args...)
	c.Env = []string{"HOME=" + t.TempDir()}
	return c
}

func output(t *testing.T, c *exec.Cmd) string {
	t.Helper()
	var stderr strings.Builder
	c.Stderr = &stderr
	out, err := c.Output()
	require.NoError(t, err, "%s%s", out, &stderr)
	return string(out)
}

func decodeText(t *testing.T, text string) *manifests {
	t.Helper()
	m, err := decode(map[string]string{"rendered": text})
	require.NoError(t, err)
	return m
}
