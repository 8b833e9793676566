//go:build tools || long

package integration

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"dedupledger/outbox"
)

// inRepository returns the absolute path of a file in the repository.
func inRepository(t *testing.T, path string) string {
	t.Helper()
	abs, err := filepath.Abs(filepath.Join("..", path))
	require.NoError(t, err)
	return abs
}

// pythonTool returns a program of the virtual environment that `make example-dependencies` fills.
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

// installTypeScript installs the packed client in a new folder, with its tests.
func installTypeScript(t *testing.T) string {
	t.Helper()
	dir, source := t.TempDir(), inRepository(t, "clients/typescript")
	archive := runIn(t, dir, nil, "npm", "pack", "--silent", source)
	runIn(t, dir, nil, "npm", "install", "--offline", "--no-audit", "--prefix", ".", archive)
	for _, file := range []string{"dist/index.d.ts", "README.md"} {
		require.FileExists(t, filepath.Join(dir, "node_modules/dedup-ledger-client", file))
	}
	runIn(t, dir, nil, "cmp", inRepository(t, "LICENSE"), "node_modules/dedup-ledger-client/LICENSE")
	for _, module := range []string{"pg", "kafkajs", "@confluentinc", "typescript", "@types"} {
		require.NoError(t, os.Symlink(inRepository(t, "node_modules/"+module), filepath.Join(dir, "node_modules", module)))
	}
	require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join(source, "test"))))
	return dir
}

// outboxAndBrokers returns the environment of a service with its own database.
func outboxAndBrokers(t *testing.T) []string {
	t.Helper()
	b := newBundle(t, setup{Partitions: 1})
	pool, err := pgxpool.New(t.Context(), b.db.OwnerURL)
	require.NoError(t, err)
	defer pool.Close()
	require.NoError(t, outbox.Migrate(t.Context(), pool))
	require.NoError(t, outbox.SetAgreement(t.Context(), pool, outbox.Agreement{Partner: "globex", Envelope: outbox.EDIFACT}))
	return []string{"DATABASE_URL=" + b.db.OwnerURL, "BROKERS=" + strings.Join(b.brokers, ",")}
}

// serveClients starts an API server and returns the environment of its clients.
func serveClients(t *testing.T) []string {
	t.Helper()
	b := newBundle(t, setup{})
	f := b.serve(t, "DEDUP_HTTP_TOKENS_FILE="+writeTokens(t, "", tokenEntry("gateway", "s3cret", "[acme]", "[register, read]")))
	return []string{"DEDUP_SERVER=" + f.url, "DEDUP_TOKEN=s3cret", "DATABASE_URL=" + b.db.OwnerURL}
}
