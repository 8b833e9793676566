//go:build tools

package repocheck

import (
	"crypto/sha256"
	"encoding/hex"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/released"
)

func TestReleasedMigrationsAreUnchanged(t *testing.T) {
	t.Parallel()
	const allButAdded = "--diff-filter=a"
	cmd := exec.CommandContext(t.Context(), "git", "diff", "--name-only", "--no-renames", allButAdded, released.Last().Commit,
		"--", "migrations/sql/*.sql", ":!migrations/sql/000[0-4]*", "outbox/migrations/*.sql", "inbox/migrations/*.sql")
	cmd.Dir = root
	changed, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", changed)

	require.Empty(t, strings.Fields(string(changed)), "databases have applied these: undo the edit, and add a new migration")
}

// These lack the replaced function bodies that they were released with, so they have a checksum instead.
func TestMigrationsUpTo49AreUnchanged(t *testing.T) {
	t.Parallel()
	paths, err := filepath.Glob(filepath.Join(root, "migrations/sql/000[0-4]*.sql"))
	require.NoError(t, err)
	sum := sha256.New()
	for _, path := range paths {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		sum.Write(text)
	}
	require.Equal(t, "a42b0447c7be0440", hex.EncodeToString(sum.Sum(nil)[:8]), "databases have applied these: undo the edit, and add a new migration")
}
