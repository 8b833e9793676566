//go:build tools

package repocheck

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// hookedRepository has the project's hook, and a make check that fails if a text file says "broken".
const hookedRepository = `
git init --quiet
git config user.name test
git config user.email test@example.com
printf 'check:\n\t@! grep -r --include="*.txt" broken .\n' >Makefile
mkdir folder
echo sound >folder/a.txt
git add .
git commit --quiet -m first
git config core.hooksPath .githooks
cd folder
`

func TestTheHookChecksWhatIsCommitted(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		steps   string
		refused bool
	}{
		"a staged fault":         {"echo broken >a.txt; git add a.txt; git commit -m x", true},
		"its fix is not staged":  {"echo broken >a.txt; git add a.txt; echo fixed >a.txt; git commit -m x", true},
		"all files":              {"echo broken >a.txt; git commit -am x", true},
		"an amended commit":      {"echo broken >a.txt; git commit -a --amend -m x", true},
		"a fault is not staged":  {"echo good >a.txt; git add a.txt; echo broken >a.txt; git commit -m x", false},
		"a fault is not tracked": {"echo good >a.txt; echo broken >b.txt; git commit -am x", false},
		"only a named file":      {"echo broken >b.txt; git add b.txt; echo good >a.txt; git commit -m x a.txt", false},
		"a second working tree":  {"git worktree add -q ../../second; cd ../../second; echo broken >folder/a.txt; git commit -am x", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			repository := filepath.Join(t.TempDir(), "first")
			hook := filepath.Join(repository, ".githooks", "pre-commit")
			require.NoError(t, os.MkdirAll(filepath.Dir(hook), 0o700))
			require.NoError(t, os.WriteFile(hook, []byte(readRoot(t, ".githooks/pre-commit")), 0o600))

			scratch := t.TempDir()
			cmd := exec.CommandContext(t.Context(), "sh", "-ec", "chmod +x .githooks/pre-commit"+hookedRepository+c.steps)
			cmd.Dir = repository
			cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "TMPDIR=" + scratch, "GIT_CONFIG_NOSYSTEM=1"}
			said, err := cmd.CombinedOutput()
			if c.refused {
				require.Error(t, err, "%s", said)
				require.Contains(t, string(said), "a.txt:broken")
				require.Contains(t, string(said), "git add")
			} else {
				require.NoError(t, err, "%s", said)
			}

			left, err := os.ReadDir(scratch)
			require.NoError(t, err)
			require.Empty(t, left, "the hook removes its checkout")
		})
	}
}
