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
// A file:// proxy stands in for the Git host, and the module cache supplies the dependencies.
func TestAModuleUsesTheLibrariesWithoutAClone(t *testing.T) {
	readme, err := os.ReadFile(filepath.Join(repository, "client/README.md"))
	require.NoError(t, err)
	recipe := regexp.MustCompile(`go (mod edit .*=)github.com/OWNER/NAME@v\S+`).FindSubmatch(readme)
	require.NotNil(t, recipe, "the README has the recipe")

	proxy, hosted := publishHead(t)
	cache := mustRun(t, ".", "go", "env", "GOMODCACHE")
	t.Setenv("GOPROXY", "file://"+proxy+",file://"+cache+"/cache/download")
	t.Setenv("GOMODCACHE", t.TempDir())
	t.Setenv("GOSUMDB", "off")
	t.Setenv("GOFLAGS", mustRun(t, ".", "go", "env", "GOFLAGS")+" -modcacherw -mod=mod")

	// The shop imports client, inbox and outbox.
	shop := t.TempDir()
	require.NoError(t, os.CopyFS(shop, os.DirFS(filepath.Join(repository, "integration/ends/testdata/shop"))))
	mustRun(t, shop, "go", "mod", "init", "example.com/shop")
	mustRun(t, shop, "go", strings.Fields(string(recipe[1])+hosted)...)
	mustRun(t, shop, "go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", "shop")

	require.Contains(t, mustRun(t, shop, "go", "version", "-m", "shop"), "=>\t"+strings.Replace(hosted, "@", "\t", 1))
}

// publishHead writes the last commit into a new module proxy. It returns the proxy's directory
// and the module's path@version.
func publishHead(t *testing.T) (proxy, hosted string) {
	t.Helper()
	const path, tag = "example.com/owner/name", "v0.1.0"
	proxy = t.TempDir()
	hosted = path + "@" + tag

	file := filepath.Join(proxy, path, "@v", tag)
	require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o700))
	require.NoError(t, os.WriteFile(file+".info", []byte(`{"Version": "`+tag+`"}`), 0o600))
	require.NoError(t, os.WriteFile(file+".mod", []byte(mustRun(t, repository, "git", "show", "HEAD:go.mod")), 0o600))

	// A module's archive leaves out the modules in its subdirectories.
	archive := []string{"archive", "--output", file + ".zip", "--prefix", hosted + "/", "HEAD", "."}
	for nested := range strings.FieldsSeq(mustRun(t, repository, "git", "ls-files", "*/go.mod")) {
		archive = append(archive, ":!"+filepath.Dir(nested))
	}
	mustRun(t, repository, "git", archive...)
	return proxy, hosted
}

func mustRun(t *testing.T, dir, name string, args ...string) string {
	t.Helper()
	out, err := run(t.Context(), dir, name, args...)
	require.NoError(t, err)
	return strings.TrimSpace(out)
}
