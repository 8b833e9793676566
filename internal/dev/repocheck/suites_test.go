package repocheck

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// suite returns "NAME DIRECTORY" for each test of a suite that is not in the suite except.
func suite(t *testing.T, name, except string) []string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", ".ci/suite", "--list", name)
	cmd.Dir, cmd.Stderr = root, t.Output()
	cmd.Env = append(cmd.Environ(), "PACKAGES=./...", "EXCEPT="+except)
	out, err := cmd.Output()
	require.NoError(t, err)
	return strings.Split(strings.TrimSpace(string(out)), "\n")
}

func TestMakeTestHasATestOfEachInvariant(t *testing.T) {
	t.Parallel()
	_, section, _ := strings.Cut(readRoot(t, "ARCHITECTURE.md"), "## 2. Invariants")
	section, _, _ = strings.Cut(section, "\n## ")
	invariants := regexp.MustCompile(`(?m)^\d+`).FindAllString(section, -1)
	require.NotEmpty(t, invariants)
	dir, err := filepath.Abs(filepath.Join(root, "integration"))
	require.NoError(t, err)

	quick := suite(t, "quick", "")
	var listed []string
	for _, line := range regexp.MustCompile(`(?m)^(\d+) (Test.*)`).FindAllStringSubmatch(readRoot(t, "integration/invariants.txt"), -1) {
		listed = append(listed, line[1])
		for test := range strings.FieldsSeq(line[2]) {
			if !slices.Contains(quick, test+" "+dir) {
				t.Errorf("invariant %s: make test does not run %s", line[1], test)
			}
		}
	}
	require.Equal(t, invariants, listed)
}

func TestCIRunsNoTestTwice(t *testing.T) {
	t.Parallel()
	seen := map[string]bool{}
	for _, test := range slices.Concat(suite(t, "quick", "race"), suite(t, "race", ""), suite(t, "full", "")) {
		require.False(t, seen[test], test)
		seen[test] = true
	}
}

func TestLongReleasesRunsWhatCILeavesOut(t *testing.T) {
	t.Parallel()
	long := suite(t, "releases", "")
	ci := slices.Concat(suite(t, "quick", ""), suite(t, "full", ""))
	isUpgradeTest := func(test string) bool { return strings.HasPrefix(test, "TestUpgradeKeepsTheInvariants ") }

	require.True(t, slices.ContainsFunc(long, isUpgradeTest))
	for _, test := range long {
		require.NotContains(t, ci, test)
	}
}
