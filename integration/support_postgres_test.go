//go:build tools || long

package integration

import (
	"context"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/devservices"
)

func psqlScript(t *testing.T, url, script string) {
	t.Helper()
	c := exec.CommandContext(t.Context(), "psql", "--no-psqlrc", "-v", "ON_ERROR_STOP=1", url)
	c.Stdin = strings.NewReader(script)
	out, err := c.CombinedOutput()
	require.NoError(t, err, string(out))
}

// dump returns a function that restores the dump into a new database of the shared server.
func (b *bundle) dump(t *testing.T) func(suffix string) *devservices.Database {
	t.Helper()
	file := filepath.Join(t.TempDir(), "dump")
	out, err := exec.CommandContext(t.Context(), "pg_dump", "-Fc", "-f", file, b.db.AdminURL).CombinedOutput()
	require.NoError(t, err, "%s", out)
	return func(suffix string) *devservices.Database {
		db, err := shared.services.CreateDatabase(t.Context(), "dedup_"+b.id+"_"+suffix)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, db.Drop(context.WithoutCancel(t.Context()))) })
		out, err := exec.CommandContext(t.Context(), "pg_restore", "-d", db.AdminURL, file).CombinedOutput()
		require.NoError(t, err, "%s", out)
		return db
	}
}
