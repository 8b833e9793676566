//go:build long

package crash

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestTheProgramHasNoFaultPoints: of the points nothing is in the program as it
// is delivered, neither a function nor a name. Built with the tag, all are.
func TestTheProgramHasNoFaultPoints(t *testing.T) {
	t.Parallel()
	names := steps(t)
	require.Greater(t, len(names), 40)
	looked := slices.Concat(names, []string{"processor.(*env).at", "processor.faultPoints.ask"})
	found := func(flags ...string) (there []string) {
		program := filepath.Join(t.TempDir(), "dedup")
		args := append(append([]string{"build", "-trimpath"}, flags...), "-o", program, "./cmd/dedup")
		cmd := exec.CommandContext(t.Context(), "go", args...)
		cmd.Dir = root
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, string(out))
		text, err := os.ReadFile(program)
		require.NoError(t, err)
		for _, name := range looked {
			if bytes.Contains(text, []byte(name)) {
				there = append(there, name)
			}
		}
		return there
	}
	require.Empty(t, found())
	require.Equal(t, looked, found("-tags", tag))
}
