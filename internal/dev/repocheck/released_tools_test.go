//go:build tools

package repocheck

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"dedupledger/internal/dev/compat/released"
)

// make compat finds that too, but builds three releases first.
func TestReleasedMigrationsAreUnchanged(t *testing.T) {
	t.Parallel()
	const allButAdded = "--diff-filter=a"
	cmd := exec.CommandContext(t.Context(), "git", "diff", "--name-only", "--no-renames", allButAdded, released.Last().Commit,
		"--", "migrations/sql/*.sql", "outbox/migrations/*.sql", "inbox/migrations/*.sql")
	cmd.Dir = root
	changed, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", changed)

	require.Empty(t, strings.Fields(string(changed)), "databases have applied these: undo the edit, and add a new migration")
}
