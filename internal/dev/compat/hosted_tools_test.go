//go:build tools

package compat

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const repository = "../../.."

// The module's path is not its address, so users need the replace directive of client/README.md.
// Git redirects the hosted URL to a local clone, and the module cache supplies the dependencies.
func TestAModuleUsesTheLibrariesWithoutAClone(t *testing.T) {
	readme, err := os.ReadFile(filepath.Join(repository, "client/README.md"))
	require.NoError(t, err)
	recipe := regexp.MustCompile(`go (mod edit .*=(github.com/OWNER/NAME)@(\S+))`).FindStringSubmatch(string(readme))
	require.NotNil(t, recipe, "the README has the recipe")
	hosted := recipe[2]
	commit := recipe[3]

	clone := t.TempDir()
	mustRun(t, repository, "git", "clone", "--quiet", "--bare", ".", clone)
	cache := mustRun(t, ".", "go", "env", "GOMODCACHE")
	for name, value := range map[string]string{
		"GIT_CONFIG_COUNT":   "1",
		"GIT_CONFIG_KEY_0":   "url.file://" + clone + ".insteadOf",
		"GIT_CONFIG_VALUE_0": "https://" + hosted,
		"GIT_ALLOW_PROTOCOL": "file",
		"GOPRIVATE":          hosted,
		"GONOPROXY":          hosted,
		"GOPROXY":            "file://" + cache + "/cache/download",
		"GOMODCACHE":         t.TempDir(),
		"GOSUMDB":            "off",
		"GOFLAGS":            mustRun(t, ".", "go", "env", "GOFLAGS") + " -modcacherw -mod=mod",
	} {
		t.Setenv(name, value)
	}

	// The shop imports client, inbox and outbox.
	shop := t.TempDir()
	require.NoError(t, os.CopyFS(shop, os.DirFS(filepath.Join(repository, "integration/ends/testdata/shop"))))
	mustRun(t, shop, "go", "mod", "init", "example.com/shop")
	mustRun(t, shop, "go", strings.Fields(recipe[1])...)
	mustRun(t, shop, "go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", "shop")

	require.Regexp(t, `=>\t`+hosted+`\tv\S+-`+commit, mustRun(t, shop, "go", "version", "-m", "shop"))
}

func mustRun(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	out, err := run(t.Context(), dir, name, args...)
	require.NoError(t, err)
	return strings.TrimSpace(out)
}
